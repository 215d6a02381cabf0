package io.phial.agent;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.ConnectionStatus;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.client.access.DaemonThreads;
import io.phial.client.watch.PhialWatcher;
import io.phial.protocol.ClientIds;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.ProtocolTimes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Wires together the watches, the reporter, the watcher of peers and the two HTTP servers. */
final class Agent implements AutoCloseable {
  private static final long GLANCE_MILLIS = 50;

  /** Without a process to watch, a quick check only shows that the thread is not stuck. */
  private static final long IDLE_GLANCE_MILLIS = 20_000;

  private static final long STUCK_NANOS = 60_000_000_000L;
  private static final int GROUPS_MAX = 16;
  private static final int PEERS_MAX = 1_000;
  private static final int PUSH_TIMEOUT_INTERVALS = 3;

  /**
   * A machine's DEAD only starts the probes, so it may be wrong but must not be late. Phi would
   * learn from a bad minute to wait for half a minute.
   */
  private static final Duration MACHINE_GRACE = Duration.ofMillis(1_750);

  /** How long the next agent has to take over. A crash in between is reported up to this late. */
  private static final Duration NEXT_AGENT = Duration.ofSeconds(30);

  private final AgentConfig config;
  private final Log log;
  private final RegistrationFailureLog unregistered;
  private final LivenessReporter reporter;
  private final FailedCheckReporter failures;
  private final @Nullable ReadinessEndpoints readiness;
  private final PhialWatcher peers;
  private final OwnVerdictCache own;
  private final EmbeddedHttpServer api;
  private final @Nullable StatusHttpServer health;
  private final ScheduledThreadPoolExecutor watcher = loop("phial-agent-watch");
  private final ScheduledThreadPoolExecutor poller = loop("phial-agent-peers");
  private final ScheduledThreadPoolExecutor teller = loop("phial-agent-failures");
  private final ScheduledThreadPoolExecutor beatExecutor = loop("phial-agent-beats");
  private final List<Future<?>> tasks = new ArrayList<>();
  private volatile long turnNanos = System.nanoTime();
  private long nextLookNanos = System.nanoTime();

  /** That of the program's latest incarnation, or the agent's own before the first. */
  private final AtomicLong incarnation = new AtomicLong(System.currentTimeMillis());

  /** Binds the ports. Watching and reporting begin with {@link #start}. */
  Agent(AgentConfig config, Path proc, Log log) throws IOException {
    this.config = config;
    this.log = log;
    this.unregistered = new RegistrationFailureLog(log, System.nanoTime());
    PushedBeatWatch push =
        config.httpPort() == 0 && config.tcpPort() == 0 && config.process().isEmpty()
            ? new PushedBeatWatch(
                System::nanoTime, PUSH_TIMEOUT_INTERVALS * config.interval().toNanos())
            : null;
    List<ProgramWatch> watches = watches(config, proc, push);
    this.readiness = config.ejects() ? new ReadinessEndpoints(config, proc, watches, log) : null;
    this.reporter =
        new LivenessReporter(
            watches,
            push,
            startCount ->
                new SdkSender(config, incarnation.updateAndGet(Agent::nextIncarnation), log),
            log,
            config.payload(),
            config.exitWait().toNanos(),
            System::nanoTime);
    reporter.podEndsWhen(() -> PreStopHook.hasBegun(config.endingFile()));
    // The end of a Job's pod follows its failure, and must not hide that.
    if (!config.endingFile().isEmpty() && !config.isJob()) {
      reporter.letFailuresWait();
    }
    this.failures =
        new FailedCheckReporter(this::sendDown, System.nanoTime() + config.startLimit().toNanos());
    this.peers =
        config
            .credentials()
            .applyTo(config.nodes().applyTo(PhialWatcher.builder()))
            .ageMax(OwnVerdictCache.FRESH)
            .groupsMax(GROUPS_MAX)
            .clientsMax(PEERS_MAX)
            .connect(config.nodes().apis());
    this.own = new OwnVerdictCache(peers, config);
    this.api = new LocalApi(config, reporter, peers, own).bind();
    try {
      this.health = config.healthPort() == 0 ? null : healthPort();
    } catch (IOException e) {
      // Free the API port for the next attempt. The JDK server releases it only once started.
      api.start();
      api.close();
      throw e;
    }
  }

  private static long nextIncarnation(long last) {
    return Math.max(last + 1, System.currentTimeMillis());
  }

  private boolean sendDown(FailedCheck check) {
    Phial phial = client(config, incarnation.get()).connect();
    boolean isTold = FailedChecks.report(phial, check);
    if (!isTold) {
      unregistered.see(phial.status(), System.nanoTime());
    }
    return isTold;
  }

  private static Phial.Builder client(AgentConfig config, long incarnation) {
    Phial.Builder builder =
        plainClient(config).interval(config.interval()).incarnation(incarnation);
    if (config.id().startsWith(ClientIds.MACHINES)) {
      builder.grace(MACHINE_GRACE);
    }
    return config.profile().isEmpty() ? builder : builder.profile(config.profile());
  }

  /** Returns a client without the settings that a node might refuse. */
  static Phial.Builder plainClient(AgentConfig config) {
    Phial.Builder builder = config.credentials().applyTo(Phial.builder());
    if (!config.zone().isEmpty()) {
      builder.zone(config.zone());
    }
    if (!config.machine().isEmpty()) {
      builder.machine(config.machine());
    }
    if (!config.address().isEmpty()) {
      Endpoint address = Endpoint.parse(config.address());
      builder.address(address.host(), address.port());
    }
    return config
        .nodes()
        .applyTo(builder)
        .id(config.id())
        .nodes(config.nodes().beats().toArray(String[]::new))
        .transport(Transport.TCP)
        .manual();
  }

  private StatusHttpServer healthPort() throws IOException {
    return new HealthServer(reporter, readiness, () -> System.nanoTime() - turnNanos, STUCK_NANOS)
        .bind(config.healthBind(), config.healthPort());
  }

  private static ScheduledThreadPoolExecutor loop(String name) {
    ScheduledThreadPoolExecutor executor =
        new ScheduledThreadPoolExecutor(1, DaemonThreads.named(name));
    executor.setRemoveOnCancelPolicy(true);
    executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    return executor;
  }

  static List<ProgramWatch> watches(AgentConfig config, Path proc, @Nullable PushedBeatWatch push) {
    List<ProgramWatch> watches = new ArrayList<>();
    Duration timeout = config.timeout();
    if (!config.process().isEmpty()) {
      watches.add(new ProcessWatch(proc, config.process(), ProcessHandle.current().pid()));
    }
    if (config.httpPort() != 0) {
      boolean gone = config.refusedIsGone();
      watches.add(
          new PortWatch(config.httpPort(), config.httpPath(), timeout, gone, config.probe()));
    }
    if (config.tcpPort() != 0) {
      watches.add(
          new PortWatch(config.tcpPort(), null, timeout, config.refusedIsGone(), config.probe()));
    }
    if (push != null) {
      watches.add(push);
    }
    return watches;
  }

  void start() {
    api.start();
    if (readiness != null) {
      reporter.alsoTell(readiness::onCheck);
      readiness.start();
    }
    if (health != null) {
      health.start();
    }
    log.line(
        "started",
        "id",
        config.id(),
        "nodes",
        config.nodes(),
        "port",
        api.port(),
        "health",
        health == null ? 0 : health.port());
    long intervalMillis = config.interval().toMillis();
    tasks.add(watcher.scheduleAtFixedRate(this::look, 0, intervalMillis, TimeUnit.MILLISECONDS));
    long glanceMillis = config.process().isEmpty() ? IDLE_GLANCE_MILLIS : GLANCE_MILLIS;
    tasks.add(
        watcher.scheduleWithFixedDelay(
            this::glance, glanceMillis, glanceMillis, TimeUnit.MILLISECONDS));
    if (config.timeout().compareTo(config.interval()) > 0) {
      reporter.beatApart();
      tasks.add(
          beatExecutor.scheduleWithFixedDelay(
              () -> guarded(reporter::beat),
              intervalMillis,
              intervalMillis,
              TimeUnit.MILLISECONDS));
    }
    poller.execute(this::poll);
    // This follows the first check, so a program that is up already is never listed as starting.
    Runnable tell = () -> guarded(() -> failures.tell(reporter.now(), System.nanoTime()));
    watcher.execute(() -> {
      var _ = teller.scheduleWithFixedDelay(tell, 0, 1, TimeUnit.SECONDS);
    });
  }

  private void poll() {
    guarded(() -> {
      while (!poller.isShutdown()) {
        LockSupport.parkNanos(own.poll().toNanos());
      }
    });
  }

  private void look() {
    turnNanos = System.nanoTime();
    if (turnNanos - nextLookNanos < 0) {
      // The executor catches up after a stall. Such a burst would count one failure many times.
      return;
    }
    nextLookNanos = turnNanos + config.interval().toNanos() / 4;
    // A machine is alive as long as its agent runs.
    guarded(config.id().startsWith(ClientIds.MACHINES) ? () -> reporter.push("") : reporter::look);
    if (reporter.isExitWaiting()) {
      var _ = watcher.schedule(this::glance, config.exitWait().toNanos(), TimeUnit.NANOSECONDS);
    }
    guarded(this::tellProblem);
  }

  private void tellProblem() {
    HeartbeatSender sender = reporter.now().sender();
    if (sender != null) {
      unregistered.see(sender.status(), System.nanoTime());
    }
  }

  private void glance() {
    turnNanos = System.nanoTime();
    guarded(reporter::glance);
  }

  // Catch exceptions, because an executor stops repeating a task that throws.
  private void guarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      log.line("step failed", "cause", e);
    }
  }

  int port() {
    return api.port();
  }

  /**
   * Stops the agent. The program is often stopped at the same time, so keep watching for up to
   * {@link ProtocolTimes#PROGRAM_EXIT_NANOS} to report its exit as LEFT.
   */
  @Override
  public void close() {
    if (!config.endingFile().isEmpty()) {
      // The kubelet stops a sidecar only with its pod, and may kill it 2 s later.
      reporter.podEndsWhen(() -> true);
      reporter.stop();
    }
    teller.shutdownNow();
    failures.cancelStart(reporter.now(), System.nanoTime());
    reporter.ending();
    long begun = System.nanoTime();
    while (reporter.isWatching() && System.nanoTime() - begun < ProtocolTimes.PROGRAM_EXIT_NANOS) {
      LockSupport.parkNanos(GLANCE_MILLIS * 1_000_000);
    }
    // Stop the reporter first, because an interrupt would abandon a report that is under way.
    reporter.stop();
    tasks.forEach(task -> task.cancel(false));
    watcher.shutdownNow();
    poller.shutdownNow();
    if (readiness != null) {
      readiness.close();
    }
    beatExecutor.shutdownNow();
    api.close();
    peers.close();
    if (health != null) {
      health.close();
    }
  }

  /** Sends beats through the SDK. */
  private static final class SdkSender implements HeartbeatSender, ConnectionStatusListener {
    private final Phial phial;
    private final Consumer<String> results;
    private final DueChecks checks;
    private final Log log;

    SdkSender(AgentConfig config, long incarnation, Log log) {
      this.checks = new DueChecks(config);
      this.log = log;
      this.phial = client(config, incarnation).listener(this).connect();
      this.results = FailedChecks.resultsOf(phial, config.interval(), config.failures());
    }

    @Override
    public void beat(String payload) {
      phial.beat(payload);
    }

    @Override
    public void checked(String problem) {
      checks.forEach(() -> results.accept(problem));
    }

    @Override
    public void left(String how) {
      phial.left(how);
    }

    @Override
    public void gone(String how) {
      phial.gone(how);
    }

    @Override
    public void handedOver() {
      phial.handOver(NEXT_AGENT);
    }

    @Override
    public void abandoned() {
      phial.abandon();
    }

    @Override
    public ConnectionStatus status() {
      return phial.status();
    }

    @Override
    public void onRegistered(Endpoint node, Duration interval) {
      log.line("registered", "node", node);
    }

    @Override
    public void onRefused(Endpoint node, String reason, Duration retryAfter) {
      log.line("refused", "node", node, "reason", reason, "retryAfterMs", retryAfter.toMillis());
    }
  }
}
