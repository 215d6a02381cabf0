package io.phial.chaos.outage;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tests partitions and the simultaneous loss of all nodes, or all but one. */
public final class OutageArea implements Area {
  private static final Duration RUN_LIMIT = Duration.ofMinutes(15);

  @Override
  public String name() {
    return OutageClaims.AREA;
  }

  @Override
  public String description() {
    return "network partitions, loss of the majority and full cluster restarts";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    List<Claim> claims = new ArrayList<>(OutageClaims.restart());
    if (!plan.quick()) {
      claims.addAll(MissedJobs.CLAIMS);
      claims.addAll(OutageClaims.last());
      claims.addAll(OutageClaims.UNEVEN.all());
      claims.addAll(OutageClaims.EVEN.all());
      claims.addAll(OutageClaims.LONE.all());
    }
    return List.copyOf(claims);
  }

  @Override
  public Duration limit(Plan plan) {
    return RUN_LIMIT.multipliedBy(plan.runs());
  }

  @Override
  public void measure(Plan plan, Ledger ledger) throws InterruptedException {
    Steps.runs(this, plan, ledger, (steps, seed) -> play(steps, seed, plan.quick()));
  }

  private static void play(Steps steps, long seed, boolean quick) throws InterruptedException {
    steps.script(OutageClaims.restart(), sheet -> new WholeRestart(seed).measure(sheet));
    if (!quick) {
      steps.script(MissedJobs.CLAIMS, sheet -> MissedJobs.measure(seed, sheet));
      steps.script(OutageClaims.last(), sheet -> new LastNode(seed).measure(sheet));
      steps.script(OutageClaims.UNEVEN.all(), new Partition(5, OutageClaims.UNEVEN)::measure);
      steps.script(OutageClaims.EVEN.all(), new Partition(4, OutageClaims.EVEN)::measure);
      steps.script(OutageClaims.LONE.all(), new Partition(3, OutageClaims.LONE)::measure);
    }
  }
}
