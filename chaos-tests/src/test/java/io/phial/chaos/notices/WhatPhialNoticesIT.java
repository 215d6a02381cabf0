package io.phial.chaos.notices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.JavaCommand;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import io.phial.harness.PortBlock;
import io.phial.harness.Tool;
import io.phial.harness.Warden;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays every cell of the page "What Phial notices" with real programs, side by side against one
 * node. It asserts verdicts and reasons, and prints the times.
 */
@SuppressWarnings("EnumOrdinal") // Rows and columns are in the order of the page.
class WhatPhialNoticesIT {
  private static final Path PAGE = Path.of("../docs/what-phial-notices.md");
  private static final String MOSQUITTO = "/usr/sbin/mosquitto";
  private static final List<String> AGENT =
      List.of(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-Xmx24m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-jar",
          "../detector/agent/target/phial-agent.jar");
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final int BEATS = 10;

  /** Faults come one by one, because a node delays DEAD when many clients fall silent together. */
  private static final long STAGGER_MILLIS = 600;

  private static final String UNNOTICED = "not noticed";
  private static final String LOOP = "keeps restarting";
  private static final String SILENT = "DEAD silent for";
  private static final String WILL = "DEAD connection closed";
  private static final String GONE = "DEAD nothing is listening";
  private static final String REFUSED = "DEAD connection refused";
  private static final String TIMEOUT = "DEAD timed out";
  private static final String CHECKS = "DEAD failed its last \\d+ checks: no answer on port";
  private static final String KILLED = "DEAD exit code 137";
  private static final String ENDLESS = "DEAD has not ended";
  private static final String UNEXPECTED = UNNOTICED + " > DEAD is expected";
  private static final String UNNEEDED = "LEFT > unmet";
  private static final Pattern OUTCOME =
      Pattern.compile("DEAD|LEFT|SUSPECT|unmet|" + UNNOTICED + "|" + LOOP);

  private enum Column {
    SDK,
    AGENT,
    HTTP,
    JOB,
    PROBE,
    BROKER
  }

  /** A cell is an outcome and a pattern of its reason. After ">" comes that of the remedy. */
  private enum Row {
    CRASH(SILENT, GONE, SILENT, KILLED, REFUSED, WILL),
    EXCEPTION("DEAD out of ink", GONE, SILENT, "DEAD exit code 1$", REFUSED, WILL),
    HANG(SILENT, CHECKS, SILENT, ENDLESS, TIMEOUT, SILENT),
    BLOCKED_THREADS(
        UNNOTICED + " > DEAD health check|silent for",
        CHECKS,
        UNNOTICED + " > " + SILENT,
        ENDLESS,
        TIMEOUT,
        UNNOTICED + " > " + SILENT),
    CRASH_LOOP(LOOP, LOOP, LOOP, "DEAD still failing.*exit code 137", LOOP, LOOP),
    NEVER_STARTED(UNEXPECTED, "DEAD never came up", UNEXPECTED, UNEXPECTED, REFUSED, UNEXPECTED),
    STOPPED_CLEANLY_BUT_NEEDED(UNNEEDED, UNNEEDED, UNNEEDED, SILENT, REFUSED, SILENT),
    MACHINE_OFF(SILENT, SILENT, SILENT, ENDLESS, TIMEOUT, SILENT),
    NETWORK_CUT(SILENT, SILENT, SILENT, ENDLESS, TIMEOUT, SILENT),
    REPEATED_PAUSES(SILENT, CHECKS, SILENT, ENDLESS, TIMEOUT, SILENT);

    private final String cells;

    Row(String... cells) {
      this.cells = String.join("\n", cells);
    }

    String cell(Column column) {
      return cells.lines().toList().get(column.ordinal());
    }
  }

  @TempDir private Path dir;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final ConcurrentLinkedQueue<ChildProcess> children = new ConcurrentLinkedQueue<>();
  private final AtomicInteger freePort = new AtomicInteger();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ObjectMapper json = new ObjectMapper();
  private Warden warden;
  private NodePorts node;
  private int brokerPort;
  private long readyNanos;
  private volatile JsonNode clients = json.missingNode();
  private volatile JsonNode summary = json.missingNode();

  @Test
  void shouldPlayWhatThePageSays() throws IOException {
    List<String[]> table =
        Files.readAllLines(PAGE).stream()
            .dropWhile(line -> !line.startsWith("| Failure |"))
            .takeWhile(line -> line.startsWith("|"))
            .map(line -> line.substring(2).split(" \\| ?"))
            .toList();

    assertThat(table).hasSize(2 + Row.values().length);
    for (Row row : Row.values()) {
      String[] cells = table.get(2 + row.ordinal());
      assertThat(cells).hasSize(1 + Column.values().length);
      assertThat(cells[0]).isEqualToIgnoringCase(row.name().replace('_', ' '));
      for (Column column : Column.values()) {
        assertThat(table.get(0)[1 + column.ordinal()]).isEqualToIgnoringCase(column.name());
        assertThat(outcomes(cells[1 + column.ordinal()]))
            .as(row + " " + column)
            .isEqualTo(outcomes(row.cell(column)));
      }
    }
  }

  private static List<String> outcomes(String cell) {
    return OUTCOME.matcher(cell).results().map(MatchResult::group).toList();
  }

  @TestFactory
  List<DynamicTest> shouldNoticeWhatThePageSays() throws Exception {
    assumeTrue(has("python3") && has("curl"), "needs python3 and curl");
    boolean hasBroker = has(MOSQUITTO);
    PortBlock block = open(PortBlock.reserve(160, new SplittableRandom()));
    freePort.set(block.first());
    warden = open(Warden.start());
    opened.push(() -> children.forEach(ChildProcess::kill));
    List<Case> cases = new ArrayList<>();
    // The clients that come back from DEAD are last, because they lengthen the others' deadlines.
    for (Row row : Row.values()) {
      for (Column column : Column.values()) {
        cases.add(new Case(row, column, cases.size() * STAGGER_MILLIS));
      }
    }
    startNode(cases.stream().filter(each -> each.column == Column.PROBE).toList(), hasBroker);

    ExecutorService threads = Executors.newCachedThreadPool();
    opened.push(() -> {
      threads.shutdownNow();
      assertThat(threads.awaitTermination(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    });
    threads.execute(this::readNode);
    List<DynamicTest> tests = new ArrayList<>();
    for (Case each : cases) {
      boolean isPlayed = hasBroker || each.column != Column.BROKER;
      Future<String> times = threads.submit(() -> isPlayed ? each.play() : "");
      tests.add(
          dynamicTest(
              each.id,
              () -> {
                assumeTrue(isPlayed, "needs " + MOSQUITTO);
                System.out.println(each.id + ":" + times.get());
              }));
    }
    return tests;
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  private static boolean has(String program) throws Exception {
    return Tool.attempt(LIMIT, List.of("sh", "-c", "command -v " + program)).exitCode() == 0;
  }

  private void startNode(List<Case> probed, boolean hasBroker) throws Exception {
    List<String> targets = new ArrayList<>();
    for (Case each : probed) {
      targets.add(each.id + " http://127.0.0.1:" + each.route(each.port) + "/ interval=1s");
      each.startProgram();
    }
    List<String> settings = new ArrayList<>();
    settings.add("probe.targets=" + String.join(",", targets));
    settings.add("expect.within=5s");
    if (hasBroker) {
      brokerPort = freePort.getAndIncrement();
      Path file = dir.resolve("mosquitto.conf");
      Files.write(file, List.of("listener " + brokerPort + " 127.0.0.1", "allow_anonymous true"));
      start("mosquitto", List.of(MOSQUITTO, "-c", file.toString()), line -> {});
      settings.add("mqtt.broker.url=mqtt://127.0.0.1:" + brokerPort);
      settings.add("mqtt.broker.topics=tele/{id}/STATE interval=1s");
      settings.add("mqtt.broker.will-topics=tele/{id}/LWT");
    }
    var cluster = open(new DemoCluster(ClusterSpec.defaults().withNodes(1).withSettings(settings)));
    cluster.start();
    node = cluster.nodes().get(0).ports();
    readyNanos = System.nanoTime();
  }

  private ChildProcess start(String name, List<String> command, Consumer<String> lines)
      throws IOException {
    Path log = dir.resolve(name + ".log");
    ChildProcess child = ChildProcess.start(name, command, Map.of(), log, lines, warden);
    children.add(child);
    return child;
  }

  /** Reads for all cases, so that they do not keep the node busy. */
  private void readNode() {
    try {
      while (true) {
        clients = call("GET", node.url() + "/v1/clients?limit=100").path("clients");
        summary = call("GET", node.url() + "/v1/summary");
        Thread.sleep(200);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Repeats the request until it succeeds. */
  private JsonNode call(String method, String url) throws InterruptedException {
    var request = HttpRequest.newBuilder(URI.create(url)).timeout(LIMIT);
    request.method(method, HttpRequest.BodyPublishers.noBody());
    for (long begun = System.nanoTime(); ; Thread.sleep(200)) {
      try {
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2) {
          throw new IOException(url + " answered " + response.body());
        }
        return json.readTree(response.body());
      } catch (IOException e) {
        if (System.nanoTime() - begun > LIMIT.toNanos()) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would be one more dependency.
  private static List<String> words(String format, Object... values) {
    return Arrays.asList(String.format(Locale.ROOT, format, values).strip().split(" "));
  }

  private static List<String> python(String format, Object... values) {
    return words("python3 src/test/resources/failing-program.py " + format, values);
  }

  /** One cell: a program, what watches it, and the network between that and the node. */
  private final class Case {
    private final Row row;
    private final Column column;
    private final long delayMillis;
    private final int port = freePort.getAndIncrement();
    private final int agentPort = freePort.getAndIncrement();
    private final StringBuilder times = new StringBuilder();
    private String id;
    private String checked = "";
    private int target;
    private ChildProcess relay;
    private ChildProcess agent;
    private ChildProcess program;
    private long pid;
    private int runs;
    private long faultNanos;

    Case(Row row, Column column, long delayMillis) {
      this.row = row;
      this.column = column;
      this.delayMillis = delayMillis;
      this.id = (column + "-" + row).toLowerCase(Locale.ROOT);
    }

    String play() throws Exception {
      String[] outcomes = row.cell(column).split(" > ", -1);
      if (column != Column.PROBE) {
        Thread.sleep(delayMillis);
        startWatched();
      }
      if (row == Row.NEVER_STARTED) {
        faultNanos = column == Column.PROBE ? readyNanos : System.nanoTime();
      } else {
        Thread.sleep(column == Column.PROBE ? delayMillis : 0);
        awaitBeats(BEATS);
        fail(outcomes[0]);
      }
      expect(outcomes[0]);
      if (row == Row.NETWORK_CUT) {
        relay.resume();
        awaitBeats(1);
      } else if (outcomes.length > 1) {
        remedy();
        expect(outcomes[1]);
      }
      return times.toString();
    }

    private void startWatched() throws Exception {
      target =
          route(
              switch (column) {
                case SDK -> node.udp();
                case HTTP -> node.http();
                case BROKER -> brokerPort;
                default -> node.tcp();
              });
      startProgram();
      if (column == Column.AGENT) {
        var args =
            words(
                "--nodes 127.0.0.1:%d:%d --name %s --http %d/ --port %d --start-limit %s",
                target, node.http(), id, port, agentPort, row == Row.NEVER_STARTED ? "5s" : "1h");
        agent = start(id, Stream.concat(AGENT.stream(), args.stream()).toList(), line -> {});
      }
    }

    /** Returns the port that leads to another. A paused relay is a network that is silent. */
    int route(int to) throws Exception {
      if (row != Row.MACHINE_OFF && row != Row.NETWORK_CUT) {
        return to;
      }
      int from = freePort.getAndIncrement();
      relay = launch(python("%s-relay %d %d", column == Column.SDK ? "udp" : "tcp", from, to));
      return from;
    }

    void startProgram() throws Exception {
      if (row == Row.NEVER_STARTED) {
        return;
      }
      program =
          launch(
              switch (column) {
                case SDK ->
                    JavaCommand.of(
                        SdkProgram.class.getName(), 32, words("%s %d %s", id, target, checked));
                case AGENT, PROBE -> python("serve %s %d", id, port);
                case HTTP -> python("curl %s %d %s", id, target, checked);
                case BROKER -> python("mqtt %s %d %s", id, target, checked);
                case JOB -> {
                  runs++;
                  var run =
                      words(
                          "run %s --every 1s --grace 4s --max-run 6s --nodes 127.0.0.1:%d --",
                          id, target);
                  var args = Stream.concat(run.stream(), python("work %s 0", id).stream());
                  yield JavaCommand.of("io.phial.node.cli.Main", 32, args.toList());
                }
              });
    }

    /** Waits until the program prints its pid. Under {@code phial run}, that is the command's. */
    private ChildProcess launch(List<String> command) throws Exception {
      BlockingQueue<String> lines = new LinkedBlockingQueue<>();
      ChildProcess child = start(id, command, lines::add);
      String line = lines.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(line).as("%s starts: %s", id, log()).isNotNull();
      pid = Long.parseLong(line);
      return child;
    }

    private void fail(String outcome) throws Exception {
      faultNanos = System.nanoTime();
      switch (row) {
        case CRASH -> signal("KILL");
        case EXCEPTION -> program.tell("throw");
        case HANG -> signal("STOP");
        case BLOCKED_THREADS -> program.tell("block");
        case CRASH_LOOP -> crashRepeatedly();
        case STOPPED_CLEANLY_BUT_NEEDED -> {
          if (column == Column.AGENT) {
            call("PUT", "http://127.0.0.1:" + agentPort + "/v1/leave");
          }
          program.tell("stop");
        }
        case MACHINE_OFF -> {
          relay.pause();
          signal("KILL");
          (agent == null ? program : agent).kill();
        }
        case NETWORK_CUT -> relay.pause();
        case REPEATED_PAUSES -> {
          signal("STOP");
          expect(outcome);
          signal("CONT");
          awaitBeats(3);
          faultNanos = System.nanoTime();
          signal("STOP");
        }
        case NEVER_STARTED -> throw new IllegalStateException(id + " has no program");
      }
    }

    /** The program is down for a second each time, which is too short for silence to decide. */
    private void crashRepeatedly() throws Exception {
      long begun = System.nanoTime();
      for (int i = 0; column == Column.JOB ? i < 2 : !isShown(LOOP); i++) {
        assertThat(Duration.ofNanos(System.nanoTime() - begun)).as(id).isLessThan(LIMIT);
        signal("KILL");
        program.end(LIMIT);
        if (column == Column.JOB) {
          expect(KILLED);
        }
        Thread.sleep(1_000);
        startProgram();
        awaitBeats(1);
        if (column == Column.JOB) {
          assertThat(client().path("verdict").asText()).as("after a start").isEqualTo("DEAD");
        }
        faultNanos = column == Column.JOB ? System.nanoTime() : begun;
      }
      if (column == Column.JOB) {
        signal("KILL");
      }
    }

    private void remedy() throws Exception {
      if (row == Row.BLOCKED_THREADS) {
        id += "-checked";
        checked = "checked";
        startProgram();
        awaitBeats(BEATS);
        program.tell("block");
      } else {
        call("PUT", node.url() + "/v1/expectations/" + id);
      }
      faultNanos = System.nanoTime();
    }

    private void signal(String name) throws Exception {
      Tool.run("sh", "-c", "kill -" + name + " " + pid);
    }

    private void expect(String outcome) throws Exception {
      if (!outcome.equals(UNNOTICED)) {
        await(outcome, () -> isShown(outcome));
        double seconds = (System.nanoTime() - faultNanos) / 1e9;
        times.append(
            String.format(
                Locale.ROOT, "%n  %.1f s: %s", seconds, client().path("reason").asText()));
      } else if (row == Row.NEVER_STARTED) {
        await("a list of clients", () -> !clients.isEmpty());
        assertThat(client()).isEmpty();
      } else {
        awaitBeats(BEATS);
      }
    }

    private boolean isShown(String outcome) {
      JsonNode client = client();
      String reason = client.path("reason").asText();
      if (outcome.equals("unmet")) {
        return summary.path("unmet").findValuesAsText("id").contains(id);
      } else if (outcome.equals(LOOP)) {
        return reason.startsWith(LOOP)
            && summary.path("restarting").valueStream().anyMatch(any -> any.asText().equals(id));
      }
      return client.path("verdict").asText().equals(outcome.substring(0, 4))
          && Pattern.compile(outcome.substring(4).strip()).matcher(reason).find();
    }

    private void awaitBeats(int count) throws Exception {
      if (column == Column.JOB) {
        // A job sends only the start and the end of each run.
        await("its start", () -> client().path("beats").asLong() >= 2L * runs - 1);
        return;
      }
      long beats = client().path("beats").asLong() + count;
      await(
          count + " more beats",
          () ->
              client().path("verdict").asText().equals("ALIVE")
                  && client().path("beats").asLong() >= beats);
    }

    private void await(String what, Poll.Question question) throws Exception {
      boolean isSeen = Poll.until(LIMIT, question);
      assertThat(isSeen).as("%s shows %s, but is %s%n%s", id, what, client(), log()).isTrue();
    }

    private JsonNode client() {
      return clients
          .valueStream()
          .filter(client -> client.path("id").asText().equals(id))
          .findAny()
          .orElseGet(json::missingNode);
    }

    private String log() throws IOException {
      Path file = dir.resolve(id + ".log");
      return Files.exists(file) ? Files.readString(file) : "";
    }
  }
}
