package io.phial.chaos.view;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.Steps;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Tests slots, takeovers and the event log with four node processes and a UDP load generator. */
public final class ViewArea implements Area {
  private static final int CLIENTS = 100_000;
  private static final int CLIENTS_QUICK = 5_000;
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration INTERVAL_QUICK = Duration.ofSeconds(2);
  private static final Duration RUN_LIMIT = Duration.ofMinutes(15);

  /** Settings for reading the event stream repeatedly. The log keeps its default size. */
  private static final List<String> SETTINGS =
      List.of("http.query-timeout=10s", "http.event-keep-alive=1s", "clients.max=1000000");

  @Override
  public String name() {
    return ViewClaims.AREA;
  }

  @Override
  public String description() {
    return "slots, takeovers and the event log under load";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    return ViewClaims.announced(plan.quick());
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
    ClusterSpec spec = ClusterSpec.defaults().withNodes(4).withSeed(seed).withSettings(SETTINGS);
    if (!quick) {
      spec = spec.withJvmArgs("-Xms768m", "-Xmx768m", ThreadsPaused.JVM_OPTION);
    }
    int clients = quick ? CLIENTS_QUICK : CLIENTS;
    Duration interval = quick ? INTERVAL_QUICK : INTERVAL;
    try (DemoCluster cluster = new DemoCluster(spec)) {
      cluster.start();
      new ViewScript(cluster, clients, interval).play(steps, quick);
    } catch (IOException | DemoException e) {
      steps.giveUp(AreaRun.sentence(e));
    }
  }
}
