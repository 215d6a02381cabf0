package io.phial.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One program of a {@link Cluster}, with an address that it keeps across restarts. Thread-safe. */
public final class Member {
  /** How many consecutive ports each member has, starting at {@link #port()}. */
  public static final int PORTS = 10;

  private static final long POLL_MILLIS = 50;
  private static final List<String> MERGE_ERRORS = List.of("sh", "-c", "exec \"$@\" 2>&1", "sh");
  private static final int HTTP_MILLIS = 2_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Cluster cluster;
  private final String name;
  private final @Nullable Host host;
  private final int port;
  private List<String> command = List.of();
  private Map<String, String> environment = Map.of();
  private @Nullable Container container;
  private @Nullable Quota quota;
  private @Nullable WallClock clock;
  private volatile Consumer<String> output = line -> {};
  private volatile @Nullable ChildProcess process;
  private volatile @Nullable Thread poller;
  private volatile boolean readsErrors;
  private volatile String lastPoll = "";
  private volatile boolean hasPollFailed;
  private volatile long answerNanos;
  private volatile long longestSilenceNanos;
  private @Nullable ChildProcess answered;

  Member(Cluster cluster, String name, @Nullable Host host, int port) {
    this.cluster = cluster;
    this.name = name;
    this.host = host;
    this.port = port;
  }

  /** Returns m1 for the first member, m2 for the second, and so on. */
  public String name() {
    return name;
  }

  /** Returns the IPv4 address to listen on. The test can open sockets to it. */
  public String address() {
    return host == null ? "127.0.0.1" : host.address();
  }

  /** Returns the first of {@value #PORTS} ports that are free for TCP and UDP. */
  public int port() {
    return port;
  }

  /** Returns the file with the program's standard output and error. */
  public Path log() {
    return cluster.directory().resolve(name + ".log");
  }

  /** Creates and returns a directory for the program's data, which survives its restarts. */
  public Path directory() throws IOException {
    return Files.createDirectories(cluster.directory().resolve(name));
  }

  /** Starts a program without waiting for it. Faults restart it with the same command. */
  public void start(List<String> command) throws IOException {
    start(command, Map.of());
  }

  /**
   * Starts a program with additional environment variables.
   *
   * @throws IllegalStateException if this member has been started before
   */
  public synchronized void start(List<String> command, Map<String, String> environment)
      throws IOException {
    checkNotStarted();
    relaunch(command, environment);
  }

  /**
   * Like {@link #start(List, Map)}, but an earlier program may have run and exited.
   *
   * @throws IllegalStateException if a program still runs, or this member is a container
   */
  public synchronized void relaunch(List<String> command, Map<String, String> environment)
      throws IOException {
    if (isRunning() || container != null) {
      throw new IllegalStateException(name + " is still running or is a container");
    }
    this.command = onHost(command);
    this.environment = withClock(environment);
    launch();
  }

  /**
   * Starts a container at this member's address. Faults restart the same container with its files.
   *
   * @param image one that the engine has already
   * @param args for the image's entry point
   * @throws IllegalStateException without {@link Isolation#CONTAINERS}, or after an earlier start
   */
  public synchronized void startContainer(
      String image, List<String> args, Map<String, String> environment) throws IOException {
    checkNotStarted();
    if (cluster.isolation() != Isolation.CONTAINERS) {
      throw new IllegalStateException("startContainer needs Isolation.CONTAINERS");
    }
    List<Path> files = clock == null ? List.of() : List.of(clock.library(), clock.file());
    Tool.perform(() -> {
      container = Container.open(this, cluster.warden());
      command = container.create(image, args, withClock(environment), files);
    });
    launch();
  }

  /** Wraps a command, such as a client, to run on this machine in this member's network. */
  public List<String> onHost(List<String> command) {
    return host == null ? List.copyOf(command) : host.command(command);
  }

  /**
   * Preloads libfaketime, which {@link Cluster#jumpClock} needs. Call before the start.
   *
   * @throws IOException if libfaketime is not installed
   */
  public synchronized void allowClockJumps() throws IOException {
    checkNotStarted();
    clock = WallClock.open(cluster.directory().resolve(name + ".clock"));
  }

  private void checkNotStarted() {
    if (process != null || container != null) {
      throw new IllegalStateException(name + " has been started before");
    }
  }

  private synchronized Map<String, String> withClock(Map<String, String> environment) {
    Map<String, String> all = new HashMap<>(clock == null ? Map.of() : clock.environment());
    all.putAll(environment);
    return all;
  }

  synchronized WallClock clock() throws InterruptedException {
    if (clock == null) {
      throw new IllegalStateException("call allowClockJumps() before the start of " + name);
    }
    // A process with children may be only a wrapper around the real server.
    Poll.Question isLoaded =
        () ->
            processes().stream()
                .filter(each -> each.children().findAny().isEmpty())
                .allMatch(WallClock::isLoadedBy);
    if (!Poll.until(TIMEOUT, isLoaded)) {
      throw new IllegalStateException(
          name + " has not loaded libfaketime; its program must link glibc dynamically");
    }
    return clock;
  }

  synchronized void throttle(long micros) throws IOException, InterruptedException {
    if (container != null) {
      container.limit(micros);
    } else if (process == null) {
      throw new IOException("cannot throttle: " + state());
    } else {
      quota = Quota.open(micros, cluster.warden());
      joinQuota();
    }
  }

  private synchronized void joinQuota() throws IOException {
    // The second round finds the children that were started during the first.
    for (int round = 0; quota != null && round < 2; round++) {
      quota.add(processes());
    }
  }

  synchronized void unthrottle() throws IOException, InterruptedException {
    if (container != null) {
      container.limit(-1);
    } else if (quota != null) {
      quota.remove();
      quota = null;
    }
  }

  /** Returns the processor time of the member's present processes. A restart resets it. */
  public Duration cpuTime() {
    return processes().stream()
        .flatMap(each -> each.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /**
   * Returns the bytes sent to other members, with all headers. A restart does not reset it.
   *
   * @throws IllegalStateException with {@link Isolation#PROCESSES}
   */
  public long bytesSent() throws IOException, InterruptedException {
    List<String> read = List.of("cat", "/sys/class/net/eth0/statistics/tx_bytes");
    return Long.parseLong(Tool.run(host().command(read)).strip());
  }

  private synchronized List<ProcessHandle> processes() {
    if (container != null) {
      return container.processes();
    }
    ChildProcess child = process;
    return child == null ? List.of() : child.withDescendants();
  }

  synchronized void launch() throws IOException {
    List<String> all = new ArrayList<>(readsErrors ? MERGE_ERRORS : List.of());
    all.addAll(command);
    ChildProcess child =
        ChildProcess.start(name, all, environment, log(), this::onLine, cluster.warden());
    answerNanos = System.nanoTime();
    process = child;
    if (clock != null) {
      cluster.warden().atExit(WallClock.cleanup(child.pid()));
    }
    joinQuota();
    Container started = container;
    if (started != null) {
      Tool.perform(() -> started.awaitStart(child));
    }
  }

  private void onLine(String line) {
    try {
      Files.writeString(log(), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      // The disk is full, or the cluster has closed. Losing the verdict too could hide a mistake.
    }
    try {
      output.accept(line);
    } catch (RuntimeException | AssertionError e) {
      cluster.onFailure(
          new IOException("the output handler of " + name + " failed at: " + line, e));
    }
  }

  /** True while the program runs or is frozen. */
  public boolean isRunning() {
    ChildProcess child = process;
    return child != null && child.isRunning();
  }

  /**
   * Returns the latest process, which may have exited. Signals to it are not on the timeline.
   *
   * @throws IllegalStateException before the start
   */
  public ChildProcess process() {
    ChildProcess child = process;
    if (child == null) {
      throw new IllegalStateException(state());
    }
    return child;
  }

  /** Passes each line of standard output to a handler, on another thread. Call before the start. */
  public void onOutput(Consumer<String> handler) {
    output = handler;
  }

  /** Like {@link #onOutput}, but also passes the lines of standard error, where most logs go. */
  public void onOutputAndErrors(Consumer<String> handler) {
    readsErrors = true;
    onOutput(handler);
  }

  /**
   * Records that this member considers another one alive or not.
   *
   * @throws IllegalArgumentException if no member has this name
   */
  public void report(String subject, boolean isAlive) {
    cluster.timeline().add(this, cluster.member(subject), isAlive);
  }

  /**
   * Asks an adapter every 50 ms which members this one considers alive. If the adapter throws, the
   * verdicts stay as they are. Names of no member are ignored.
   *
   * @throws IllegalStateException if this member has an adapter already
   */
  public synchronized void observe(Callable<? extends Collection<String>> aliveNames) {
    if (poller != null) {
      throw new IllegalStateException(name + " is observed already");
    }
    Thread thread = new Thread(() -> pollForever(aliveNames), name + "-observer");
    thread.setDaemon(true);
    answerNanos = System.nanoTime();
    thread.start();
    poller = thread;
  }

  private void pollForever(Callable<? extends Collection<String>> aliveNames) {
    try {
      while (!cluster.isClosed()) {
        poll(aliveNames);
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void poll(Callable<? extends Collection<String>> aliveNames) {
    ChildProcess asked = process;
    try {
      Collection<String> alive = aliveNames.call();
      lastPoll = "; its adapter last returned " + alive;
      synchronized (this) {
        // The answer of a process that has been killed since no longer counts.
        if (asked != null && asked.isRunning()) {
          cluster.members().forEach(other -> report(other.name, alive.contains(other.name)));
          recordSilence();
          answered = asked;
          answerNanos = System.nanoTime();
          hasPollFailed = false;
        }
      }
    } catch (Exception e) {
      lastPoll = "; its adapter last threw " + e;
      hasPollFailed = true;
      recordSilence();
    }
  }

  private synchronized void recordSilence() {
    // A program may take any time to start.
    if (answered != null && answered.equals(process)) {
      longestSilenceNanos = longestSilence().toNanos();
    }
  }

  /** True if the adapter's last call threw, or it has been silent for {@link Timeline#RECOVERY}. */
  public boolean isAdapterFailing() {
    return hasPollFailed || silenceNanos() > Timeline.RECOVERY.toNanos();
  }

  /**
   * Returns the longest time without an answer from the adapter, or zero if there is no adapter. A
   * completed start does not count, nor does a fault that hides this member from all others.
   */
  public Duration longestSilence() {
    return Duration.ofNanos(Math.max(longestSilenceNanos, silenceNanos()));
  }

  private long silenceNanos() {
    long nowNanos = System.nanoTime();
    long nanos = poller == null ? 0 : nowNanos - answerNanos;
    for (Fault fault : cluster.timeline().faults()) {
      if (cluster.members().stream().allMatch(other -> equals(other) || fault.hides(other, this))) {
        nanos = Math.min(nanos, nowNanos - fault.endNanos());
      }
    }
    return nanos;
  }

  /**
   * Sends an HTTP GET to {@link #port()} and returns the body. Network faults do not affect it.
   *
   * @throws IOException if the status is not 200, or the member does not answer within 2 s
   */
  public String httpGet(String path) throws IOException, InterruptedException {
    String url = "http://" + address() + ":" + port + path;
    if (host != null) {
      return Tool.run(host.command(List.of("curl", "-gsSf", "--noproxy", "*", "-m", "2", url)));
    }
    var request = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    request.setConnectTimeout(HTTP_MILLIS);
    request.setReadTimeout(HTTP_MILLIS);
    try (var body = request.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  Host host() {
    if (host == null) {
      throw new IllegalStateException(
          "network faults and counters need Isolation.NAMESPACES or CONTAINERS");
    }
    return host;
  }

  /** Signals the program and its children, because a script may only wrap the real server. */
  synchronized List<ProcessHandle> signal(String signal) {
    List<ProcessHandle> all = processes();
    for (ProcessHandle each : all) {
      try {
        cluster.warden().signal(signal, each.pid());
      } catch (UncheckedIOException e) {
        // This one has just exited.
      }
    }
    return all;
  }

  /** Sends SIGTERM, or SIGKILL at once if there is no grace, and waits for the end. */
  synchronized void stop(Duration grace) throws InterruptedException {
    ChildProcess child = process;
    if (child != null) {
      List<ProcessHandle> all = signal(grace.isZero() ? "KILL" : "TERM");
      Poll.until(grace, () -> all.stream().noneMatch(ProcessHandle::isAlive));
      all.forEach(ProcessHandle::destroyForcibly);
      // Docker's client exits when the engine is ready to start the container again.
      child.end(container == null ? Duration.ZERO : TIMEOUT);
      cluster.timeline().forget(this);
    }
  }

  /** Allows another start after the program has ended. */
  synchronized void reset() throws IOException, InterruptedException {
    if (container != null) {
      container.remove();
    }
    container = null;
    process = null;
  }

  synchronized void close() throws IOException, InterruptedException {
    stop(Duration.ZERO);
    if (container != null) {
      container.remove();
    } else {
      unthrottle();
    }
    if (clock != null) {
      Files.deleteIfExists(clock.file());
    }
  }

  /** Describes the process, and its adapter's last answer or both ends of its log. */
  String state() {
    ChildProcess child = process;
    if (child == null) {
      return name + " was not started";
    }
    Integer code = child.exitCode();
    return code == null ? name + " runs" + lastPoll : name + " exited with " + code + logEnds();
  }

  /** A program explains a wrong flag in its first line, and a crash in its last. */
  private String logEnds() {
    // This character set decodes any bytes.
    try (Stream<String> lines = Files.lines(log(), StandardCharsets.ISO_8859_1)) {
      Iterator<String> rest = lines.map(String::strip).filter(line -> !line.isEmpty()).iterator();
      String first = rest.hasNext() ? ": " + rest.next() : "";
      String last = "";
      while (rest.hasNext()) {
        last = " [...] " + rest.next();
      }
      return first + last;
    } catch (IOException | UncheckedIOException e) {
      return "";
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
