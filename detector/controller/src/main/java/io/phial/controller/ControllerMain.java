package io.phial.controller;

import io.fabric8.kubernetes.client.Config;
import io.phial.common.Nanos;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the controller. One thread works and beats, so a controller that hangs is DEAD. The chart
 * sets its variables: {@code PHIAL_URL}, {@code PHIAL_TOKEN_FILE}, {@code PHIAL_CA_FILE}, {@code
 * PHIAL_MACHINE}, {@code PHIAL_WATCH_ALL}, and {@code PHIAL_WORKLOAD} for the nodes' own.
 */
public final class ControllerMain {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerMain.class);
  private static final long REST_MILLIS = 2_000;
  private static final long PASS_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** A beat that is due may have to wait for one more rest. */
  private static final long BEAT_NANOS = HttpPhialApi.INTERVAL_NANOS - REST_MILLIS * Nanos.MILLI;

  /** An API server that restarts is back within this time. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(45);

  private final HttpPhialApi nodes;
  private final KubernetesWatch watch;
  private final Reconciler reconciler;
  private final String machine;
  private final LongSupplier clock;
  private long workedAtNanos;
  private long beatAtNanos;
  private boolean hasWorked;
  private String logged = "starting";

  ControllerMain(
      HttpPhialApi nodes,
      KubernetesWatch watch,
      Map<String, String> environment,
      LongSupplier clock) {
    this.nodes = nodes;
    this.watch = watch;
    this.reconciler = new Reconciler(nodes, environment.getOrDefault("PHIAL_WORKLOAD", ""));
    this.machine =
        PodIds.shortened(
            environment.getOrDefault("PHIAL_MACHINE", ""), ClientTraits.ZONE_CHARS_MAX);
    this.clock = clock;
    this.workedAtNanos = clock.getAsLong();
    this.beatAtNanos = workedAtNanos - BEAT_NANOS;
  }

  /** Runs until the process is stopped. Exits with 2 without {@code PHIAL_URL}. */
  public static void main(String[] args) throws IOException, InterruptedException {
    Map<String, String> environment = System.getenv();
    String url = environment.getOrDefault("PHIAL_URL", "");
    if (!url.matches("https?://\\S+")) {
      System.err.println(
          "PHIAL_URL must be the address of the nodes' API, such as http://localhost:8080");
      System.exit(2);
    }
    Config config = Config.autoConfigure(null);
    config.setRequestTimeout(10_000);
    config.setRequestRetryBackoffLimit(0);
    var nodes =
        new HttpPhialApi(
            url,
            environment.getOrDefault("PHIAL_TOKEN_FILE", ""),
            environment.getOrDefault("PHIAL_CA_FILE", ""));
    var watch =
        new KubernetesWatch(
            KubernetesWatch.connect(config),
            Boolean.parseBoolean(environment.get("PHIAL_WATCH_ALL")));
    ControllerMain main = new ControllerMain(nodes, watch, environment, System::nanoTime);
    while (true) {
      main.beat(main.work());
      Thread.sleep(REST_MILLIS);
    }
  }

  /** Returns why it could not work, or nothing. */
  String work() {
    try {
      KubernetesSnapshot cluster = watch.read(System.currentTimeMillis());
      if (cluster == null) {
        return "it has not finished loading the workloads from Kubernetes";
      }
      long startNanos = clock.getAsLong();
      reconciler.pass(
          cluster, System.currentTimeMillis(), () -> clock.getAsLong() - startNanos < PASS_NANOS);
      workedAtNanos = clock.getAsLong();
      hasWorked = true;
      return "";
    } catch (PhialApi.UnreachableException | KubernetesWatch.TokenRejectedException e) {
      // The nodes notice silence by themselves. A failure would reach them only once it is over, or
      // would count against the successor of this pod.
      workedAtNanos = clock.getAsLong();
      hasWorked = false;
      return String.valueOf(e.getMessage());
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }

  void beat(String trouble) {
    String state = trouble;
    long nowNanos = clock.getAsLong();
    boolean isFailing = !trouble.isEmpty() && nowNanos - workedAtNanos > TIMEOUT_NANOS;
    try {
      // A controller that crashes before its first pass must not look alive.
      if ((hasWorked || isFailing) && nowNanos - beatAtNanos >= BEAT_NANOS) {
        nodes.beat(machine, isFailing ? Reconciler.line(trouble) : "");
        beatAtNanos = nowNanos;
      } else if (!hasWorked && !trouble.isEmpty()) {
        // Its timeout runs only while it reaches the nodes, so it must find out whether it does.
        nodes.deadPods();
      }
    } catch (IOException e) {
      // It may be the one that is cut off, and have a successor by the time that it is back.
      workedAtNanos =
          e instanceof PhialApi.UnreachableException ? clock.getAsLong() : workedAtNanos;
      state = String.valueOf(e.getMessage());
    }
    if (!state.equals(logged)) {
      logged = state;
      LOG.info("{}", state.isEmpty() ? "watching the workloads" : state);
    }
  }
}
