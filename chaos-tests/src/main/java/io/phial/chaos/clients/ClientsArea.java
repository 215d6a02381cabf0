package io.phial.chaos.clients;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs third-party clients against three real nodes, then kills, stops, freezes or closes them. If
 * a program is not installed, its claims stay unmeasured.
 */
public final class ClientsArea implements Area {
  private static final Duration RUN_LIMIT = Duration.ofMinutes(5);
  private static final Duration FULL_LIMIT = Duration.ofMinutes(45);

  private static final StormClaims STORM = new StormClaims(ClientsClaims.AREA, "");
  private static final Duration FUZZED = Duration.ofMinutes(1);
  private static final Duration FUZZED_QUICK = Duration.ofSeconds(5);

  @Override
  public String name() {
    return ClientsClaims.AREA;
  }

  @Override
  public String description() {
    return "real clients: mosquitto, paho, python3-websockets, Chromium, curl, grpc-java";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    List<Claim> claims = new ArrayList<>(ClientsClaims.all());
    claims.addAll(VirtualClients.claims(plan.quick()));
    if (!plan.quick()) {
      claims.addAll(RoughPath.claims());
      claims.addAll(STORM.all());
      claims.addAll(IdleConnections.claims());
      claims.addAll(BeatCost.claims());
      claims.addAll(MillionClients.claims());
    }
    return claims;
  }

  @Override
  public Duration limit(Plan plan) {
    return (plan.quick() ? RUN_LIMIT : RUN_LIMIT.plus(FULL_LIMIT)).multipliedBy(plan.runs());
  }

  @Override
  public void measure(Plan plan, Ledger ledger) throws IOException, InterruptedException {
    for (int run = 0; run < plan.runs(); run++) {
      ledger.note("run " + (run + 1) + " of " + plan.runs());
      long seed = plan.seed() + run;
      if (ledger.wants(ClientsClaims.all())) {
        try (Stage stage = Stage.start(ledger, seed)) {
          new ClientsScript(stage, plan.quick() ? FUZZED_QUICK : FUZZED, seed).play();
        }
      }
      Steps steps = new Steps(ledger, claims(plan));
      steps.script(
          VirtualClients.claims(plan.quick()), new VirtualClients(seed, plan.quick())::measure);
      if (!plan.quick()) {
        steps.script(RoughPath.claims(), new RoughPath(seed)::measure);
        steps.script(STORM.all(), new Storm(seed, STORM, null)::measure);
        steps.script(IdleConnections.claims(), new IdleConnections(seed)::measure);
        steps.script(BeatCost.claims(), new BeatCost(seed)::measure);
        steps.script(MillionClients.claims(), new MillionClients(seed)::measure);
      }
    }
  }
}
