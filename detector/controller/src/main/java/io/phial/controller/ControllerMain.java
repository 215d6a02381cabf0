package io.phial.controller;

import io.phial.common.Nanos;
import io.phial.controller.Blindness.Gap;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the controller. One thread works and beats, so a controller that hangs is DEAD. The chart
 * sets its variables: {@code PHIAL_URL}, {@code PHIAL_TOKEN_FILE}, {@code PHIAL_CA_FILE}, {@code
 * PHIAL_MACHINE}, {@code PHIAL_WATCH_ALL}, {@code PHIAL_HEALTH_PORT}, and {@code PHIAL_WORKLOAD}
 * for the nodes' own.
 */
public final class ControllerMain {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerMain.class);
  private static final long REST_MILLIS = 2_000;
  private static final long PASS_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** A beat that is due may have to wait for one more rest. */
  private static final long BEAT_NANOS = HttpPhialApi.INTERVAL_NANOS - REST_MILLIS * Nanos.MILLI;

  private final HttpPhialApi nodes;
  private final KubernetesWatch watch;
  private final Reconciler reconciler;
  private final String machine;
  private final LongSupplier clock;
  private final Blindness blindness;
  private long beatAtNanos;
  private boolean hasWorked;
  private boolean hasLoaded;
  private volatile HealthEndpoints.Status status;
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
    this.blindness = new Blindness(millis());
    this.beatAtNanos = clock.getAsLong() - BEAT_NANOS;
    this.status = new HealthEndpoints.Status(clock.getAsLong(), false, true, 0);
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
    var nodes =
        new HttpPhialApi(
            url,
            environment.getOrDefault("PHIAL_TOKEN_FILE", ""),
            environment.getOrDefault("PHIAL_CA_FILE", ""));
    var watch =
        new KubernetesWatch(
            ApiServerClient.of(environment),
            Boolean.parseBoolean(environment.get("PHIAL_WATCH_ALL")));
    ControllerMain main = new ControllerMain(nodes, watch, environment, System::nanoTime);
    String port = environment.get("PHIAL_HEALTH_PORT");
    if (port != null) {
      main.endpoints().serve(new InetSocketAddress(Integer.parseInt(port)));
    }
    watch.start();
    new PodEvents(nodes, ApiServerClient.of(environment)).start();
    while (true) {
      main.beat(main.work());
      Thread.sleep(REST_MILLIS);
    }
  }

  HealthEndpoints endpoints() {
    return new HealthEndpoints(watch, () -> status, clock);
  }

  private long millis() {
    return Math.floorDiv(clock.getAsLong(), Nanos.MILLI);
  }

  /** Returns why it could not work, or nothing. */
  String work() {
    Optional<Gap> gap = watch.gap();
    boolean isCurrent = gap.isEmpty();
    boolean isCutOff = watch.isRejected();
    try {
      if (isCurrent) {
        hasLoaded = true;
        pass();
      }
    } catch (IOException e) {
      gap = Optional.of(Gap.own(String.valueOf(e.getMessage())));
      isCutOff = e instanceof PhialApi.UnreachableException;
    }
    blindness.update(gap, millis());
    // The nodes play no part in this, so a rollout of the chart does not wait for them.
    boolean isReady = hasLoaded && (isCurrent || blindness.failure().isEmpty());
    if (isCutOff) {
      // The nodes notice silence by themselves. A failure would reach them only once it is over, or
      // would count against the successor of this pod.
      blindness.onCutOff(millis());
      hasWorked = false;
    }
    boolean isBlind = gap.isPresent() || !blindness.isSettled();
    status =
        new HealthEndpoints.Status(clock.getAsLong(), isReady, isBlind, blindness.totalMillis());
    return gap.map(Gap::cause).orElse("");
  }

  private void pass() throws IOException {
    KubernetesSnapshot cluster = watch.snapshot(blindness.isSettled());
    long startNanos = clock.getAsLong();
    reconciler.pass(
        cluster, System.currentTimeMillis(), () -> clock.getAsLong() - startNanos < PASS_NANOS);
    watch.onPassed();
    hasWorked = true;
  }

  void beat(String trouble) {
    String state = trouble;
    long nowNanos = clock.getAsLong();
    String failure = blindness.failure();
    boolean isFailing = !failure.isEmpty();
    try {
      // A controller that crashes before its first pass must not look alive.
      if ((hasWorked || isFailing) && nowNanos - beatAtNanos >= BEAT_NANOS) {
        nodes.beat(machine, Reconciler.line(failure));
        beatAtNanos = nowNanos;
      } else if (!hasWorked && !trouble.isEmpty()) {
        // Its timeout runs only while it reaches the nodes, so it must find out whether it does.
        nodes.deadPods();
      }
    } catch (IOException e) {
      // It may be the one that is cut off, and have a successor by the time that it is back.
      if (e instanceof PhialApi.UnreachableException) {
        blindness.onCutOff(millis());
      }
      state = String.valueOf(e.getMessage());
    }
    if (!state.equals(logged)) {
      logged = state;
      LOG.info("{}", state.isEmpty() ? "watching the workloads" : state);
    }
  }
}
