package io.phial.chaos.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.tools.attach.VirtualMachine;
import io.phial.chaos.limits.Loops.Loop;
import io.phial.demo.NodeLauncher;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.reflect.UndeclaredThrowableException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Lets one caller repeat each of the {@link Loops} against small nodes, with the same names and
 * with new ones, until heap and database have levelled off. At last it fills its room, and applies
 * all writes to what it has there. A {@link Bystander} must not notice.
 *
 * <p>The properties {@code phial.limits.nodes}, {@code .jar} and {@code .only} choose the number of
 * nodes, another version, and the loops whose names match a pattern.
 */
class LimitsIT {
  private static final int NODES = Integer.getInteger("phial.limits.nodes", 1);
  private static final int CALLERS = 48;
  private static final int LEVEL_ROUNDS = 3;

  /**
   * Far more than it takes to fill these nodes. A slow machine merely takes longer to send them.
   */
  private static final long REQUESTS_MAX = 200_000L * NODES;

  private static final int HEAP_MEGABYTES = NODES == 1 ? 96 : 160;
  private static final int HISTORY_MEGABYTES = 8;

  /** The promises are 25 s and 55 s. The test prints the real times, and allows a slow machine. */
  private static final long PAGER_SECONDS_MAX = 75;

  private static final long CHAT_SECONDS_MAX = 120;
  private static final long PROBE_GAP_SECONDS_MAX = 20;

  /** The most that any node holds. The first two are shares of their limits. */
  private record Size(double facts, double clients, double heapMegabytes, double fileMegabytes) {
    static final Size ZERO = new Size(0, 0, 0, 0);

    Size max(Size other) {
      return new Size(
          Math.max(facts, other.facts),
          Math.max(clients, other.clients),
          Math.max(heapMegabytes, other.heapMegabytes),
          Math.max(fileMegabytes, other.fileMegabytes));
    }

    /** The bystander's facts grow with the time. */
    boolean exceeds(Size other, double seconds) {
      return facts > other.facts + 0.0005 + 0.0001 * seconds
          || clients > other.clients + 0.002
          || heapMegabytes > other.heapMegabytes + 2
          || fileMegabytes > other.fileMegabytes + 0.5;
    }

    /** The file also holds the facts and the services. */
    boolean isTooLarge() {
      return facts > 1
          || heapMegabytes > 0.9 * HEAP_MEGABYTES
          || fileMegabytes > 2 * HISTORY_MEGABYTES + HEAP_MEGABYTES / 2.0;
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "facts %3.0f %%, clients %3.0f %%, heap %3.0f MB, database %3.0f MB",
          100 * facts,
          100 * clients,
          heapMegabytes,
          fileMegabytes);
    }
  }

  private final Set<String> findings = new CopyOnWriteArraySet<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<InetSocketAddress> nodes = new ArrayList<>();
  private final List<MemoryMXBean> heaps = new ArrayList<>();
  private final AtomicLong numbers = new AtomicLong();
  private volatile String present = "";
  private Path directory;
  private Cluster cluster;
  private String operator;

  @Test
  @Timeout(1_700)
  void shouldLetNoCallerStopANodeOrHideAFailure() throws Exception {
    directory =
        Files.createTempDirectory(
            Files.createDirectories(Path.of("target").toAbsolutePath()), "limits-");
    try (Outside outside = new Outside();
        Cluster opened = Cluster.open(NODES, "n", Isolation.PROCESSES, directory)) {
      cluster = opened;
      operator = outside.token("operator", "*", "read", "admin");
      start(outside);
      Bystander bystander = new Bystander(outside, nodes, this::find);
      bystander.declareProbe();
      List<Loop> loops = Loops.of(outside, nodes.get(0));
      Future<?> regularly = threads.submit(() -> failJobsRegularly(bystander));
      Pattern only = Pattern.compile(System.getProperty("phial.limits.only", ""));
      for (boolean hasNewNames : List.of(false, true)) {
        for (Loop loop : loops) {
          present = loop.name() + (hasNewNames ? ", new names" : ", same names");
          if (only.matcher(present).find() && isRunning()) {
            free(repeat(loop, hasNewNames ? LimitsIT::newName : sameNames(loop), bystander));
          }
        }
      }
      Loop everything = Loops.allWrites(loops, outside);
      present = "all writes, names of a full tenant";
      if (only.matcher(present).find() && isRunning()) {
        long first = numbers.get();
        repeat(Loops.cheapest(loops), LimitsIT::newName, bystander);
        long count = numbers.get() - first;
        // A prime, so that each name meets another request in each round.
        free(repeat(everything, number -> first + number * 7_919 % count, bystander));
      }
      present = "";
      regularly.get();
      if (isRunning()) {
        await(CHAT_SECONDS_MAX, bystander::isAllTold);
        System.out.printf(
            Locale.ROOT,
            "%s failures of another tenant; the pager knew within %s s, the chat within %s s%n",
            bystander.checkHistory(),
            bystander.checkReceiver(Outside.PAGER, PAGER_SECONDS_MAX) + 1,
            bystander.checkReceiver(Outside.CHAT, CHAT_SECONDS_MAX) + 1);
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(findings).as("the logs are in %s", directory).isEmpty();
  }

  private void find(String during, String text) {
    if (findings.add(during + ": " + text)) {
      System.out.println("FINDING " + during + ": " + text);
    }
  }

  private void start(Outside outside) throws Exception {
    Path keys = Files.writeString(directory.resolve("jwks.json"), outside.issuer.jwks());
    Path receivers =
        Files.write(
            directory.resolve("receivers.txt"),
            List.of(
                "pager " + outside.url + Outside.PAGER + " format=alertmanager",
                "chat " + outside.url + Outside.CHAT + " format=slack"));
    Member first = cluster.members().get(0);
    int brokerPort = first.port() + Loops.BROKER;
    Path broker =
        Files.write(
            directory.resolve("broker.conf"),
            List.of(
                "listener " + brokerPort + " " + first.address(),
                "allow_anonymous true",
                "connection_messages false"));
    cluster.startClient(
        "broker", List.of("/usr/sbin/mosquitto", "-c", broker.toString()), line -> {});
    List<String> jvm =
        new ArrayList<>(List.of("-Xmx" + HEAP_MEGABYTES + "m", "-XX:+ExitOnOutOfMemoryError"));
    if (NODES > 1) {
      // Only the optimising compiler uses the processor's instructions for encryption.
      jvm.addAll(
          List.of(
              "-XX:TieredStopAtLevel=4",
              "-XX:FreqInlineSize=70",
              "-XX:InlineSmallCode=600",
              "-XX:MaxInlineLevel=8"));
    }
    var launcher = new NodeLauncher(jvm);
    String jar = System.getProperty("phial.limits.jar", System.getProperty("java.class.path"));
    for (Member node : cluster.members()) {
      launcher.startFrom(
          jar,
          node,
          NODES == 1 ? List.of() : cluster.members(),
          List.of(
              "node.data-dir=" + directory.resolve(node.name() + "-data"),
              "cluster.view=" + (NODES == 1 ? "embedded" : "hazelcast"),
              "events.print=false",
              "log.level=warn",
              "clients.max=15000",
              "history.megabytes-max=" + HISTORY_MEGABYTES,
              "expect.within=1s",
              "websocket.port=" + (node.port() + Loops.WEBSOCKET),
              "mqtt.port=" + (node.port() + Loops.MQTT),
              "mqtt.broker.url=mqtt://" + first.address() + ":" + brokerPort,
              "mqtt.broker.prefix=shop/",
              "mqtt.broker.topics=beat/{id} interval=1h",
              "mqtt.broker.will-topics=will/{id}",
              "auth.jwks=" + keys,
              "auth.issuers=" + outside.url,
              "auth.sign-in-client=page",
              "http.public-url=http://localhost",
              "alerts.receivers-file=" + receivers));
      nodes.add(new InetSocketAddress(node.address(), node.port()));
    }
    for (Member node : cluster.members()) {
      InetSocketAddress address = nodes.get(heaps.size());
      assertThat(
              await(
                  120, () -> ask(address, "GET /v1/summary").body().contains("\"partial\":false")))
          .as("%s has started, see %s", node.name(), node.log())
          .isTrue();
      heaps.add(memoryOf(node));
    }
  }

  @SuppressWarnings("BanJNDI") // The address comes from a local JVM that this test has started.
  private static MemoryMXBean memoryOf(Member node) throws Exception {
    VirtualMachine attached = VirtualMachine.attach(Long.toString(node.process().pid()));
    var url = new JMXServiceURL(attached.startLocalManagementAgent());
    attached.detach();
    return ManagementFactory.getPlatformMXBean(
        JMXConnectorFactory.connect(url).getMBeanServerConnection(), MemoryMXBean.class);
  }

  private boolean failJobsRegularly(Bystander bystander) throws InterruptedException {
    for (Thread.sleep(5_000); !present.isEmpty() && isRunning(); Thread.sleep(5_000)) {
      bystander.failAJob(present);
    }
    return true;
  }

  private boolean isRunning() {
    cluster.members().stream()
        .filter(node ->
            !node.isRunning() && findings.stream().noneMatch(it -> it.endsWith(" has ended")))
        .forEach(node -> find(present, node.name() + " has ended"));
    return cluster.members().stream().allMatch(Member::isRunning);
  }

  /** Every fifth name is a recent one, so that removals find something. */
  private static long newName(long number) {
    return number - (number % 5 == 0 ? 101 : 0);
  }

  private static LongUnaryOperator sameNames(Loop loop) {
    return number -> number % loop.requests().size() + 1_000L * loop.name().hashCode();
  }

  private Size repeat(Loop loop, LongUnaryOperator names, Bystander bystander) throws Exception {
    long first = numbers.get();
    long startNanos = System.nanoTime();
    var isOver = new AtomicBoolean();
    List<Future<?>> callers = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      InetSocketAddress node = nodes.get(i % NODES);
      callers.add(threads.submit(() -> call(loop, names, node, isOver::get)));
    }
    Size level = Size.ZERO;
    Size size = level;
    long levelNanos = startNanos;
    for (int calm = 0; calm < LEVEL_ROUNDS && isRunning(); ) {
      long sent = numbers.get();
      Thread.sleep(700);
      await(5, () -> numbers.get() - sent >= 300);
      double seconds = (System.nanoTime() - levelNanos) / 1e9;
      size = size.max(measureStored());
      // Measuring the heap stops a node for up to a second, so it waits until the rest is level.
      size = size.exceeds(level, seconds) ? size : size.max(measureHeap());
      calm = size.exceeds(level, seconds) ? 0 : calm + 1;
      levelNanos = calm == 0 ? System.nanoTime() : levelNanos;
      level = calm == 0 ? size : level;
      if (size.isTooLarge()
          || numbers.get() - first > Long.getLong("phial.limits.requests", REQUESTS_MAX)) {
        find(present, "does not level off: " + size);
        break;
      }
    }
    if (isRunning()) {
      bystander.failAJob(present);
    }
    isOver.set(true);
    for (Future<?> caller : callers) {
      caller.get();
    }
    System.out.printf(
        Locale.ROOT,
        "%-42s %6d requests in %3d s; %s%n",
        present,
        numbers.get() - first,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
        size);
    long gapSeconds = TimeUnit.NANOSECONDS.toSeconds(bystander.takeProbeGapNanos());
    if (gapSeconds > PROBE_GAP_SECONDS_MAX) {
      find(present, "another tenant's site was not called for " + gapSeconds + " s");
    }
    return size;
  }

  private boolean call(
      Loop loop, LongUnaryOperator names, InetSocketAddress node, Callable<Boolean> isOver)
      throws Exception {
    int count = loop.requests().size();
    try (Caller caller = new Caller(node, Loops.SOURCE, loop.token())) {
      while (!isOver.call()) {
        long number = numbers.incrementAndGet();
        int which = (int) (number % count);
        try {
          loop.requests().get(which).send(caller, Loops.id(names.applyAsLong(number)), number);
        } catch (IOException refused) {
          Thread.sleep(20);
        }
      }
    }
    return true;
  }

  private void free(Size size) throws Exception {
    // Earlier versions have no such operation.
    if (Math.max(size.facts, size.clients) <= 0.3
        || !isRunning()
        || ask(nodes.get(0), "DELETE /v1/admin/prefixes/shop/").status() == 404) {
      return;
    }
    for (InetSocketAddress node : nodes) {
      Callable<Boolean> isFree =
          () -> {
            String metrics = ask(node, "GET /metrics").body();
            return Math.max(gauge(metrics, "facts_memory"), gauge(metrics, "clients_room")) < 0.3;
          };
      if (!await(90, isFree)) {
        find(present, "the operator cannot free the room: " + measureStored());
      }
    }
  }

  private Size measureStored() {
    Size size = Size.ZERO;
    for (int i = 0; i < NODES; i++) {
      String metrics = ask(nodes.get(i), "GET /metrics").body();
      Path file = directory.resolve(cluster.members().get(i).name() + "-data/phial.db");
      if (Double.isNaN(gauge(metrics, "facts_memory"))) {
        find(present, "a node gives its operator no metrics: " + metrics);
        continue;
      }
      size =
          size.max(
              new Size(
                  gauge(metrics, "facts_memory"),
                  gauge(metrics, "clients_room"),
                  0,
                  file.toFile().length() / 1e6));
    }
    return size;
  }

  private Size measureHeap() {
    long bytes = 0;
    for (MemoryMXBean heap : heaps) {
      try {
        heap.gc();
        bytes = Math.max(bytes, heap.getHeapMemoryUsage().getUsed());
      } catch (UndeclaredThrowableException hasEnded) {
        find(present, "a node does not answer");
      }
    }
    return new Size(0, 0, bytes / (double) (1 << 20), 0);
  }

  private static double gauge(String metrics, String name) {
    Matcher found = Pattern.compile("(?m)^phial_" + name + "_used\\S* (\\S+)").matcher(metrics);
    return found.find() ? Double.parseDouble(found.group(1)) : Double.NaN;
  }

  private Caller.Answer ask(InetSocketAddress node, String line) {
    Caller.Answer answer = new Caller.Answer(0, "", "");
    for (int i = 0; i < 5 && (answer.status() == 0 || answer.status() == 503); i++) {
      try (Caller caller = new Caller(node, "127.0.0.4", operator)) {
        answer = caller.ask(line);
      }
    }
    return answer;
  }

  private static boolean await(long seconds, Callable<Boolean> condition) throws Exception {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.call()) {
      if (System.nanoTime() - endNanos > 0) {
        return false;
      }
      Thread.sleep(200);
    }
    return true;
  }
}
