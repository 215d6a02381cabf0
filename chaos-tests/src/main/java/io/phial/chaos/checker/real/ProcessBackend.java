package io.phial.chaos.checker.real;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.DatagramLink;
import io.phial.chaos.checker.FaultInjector;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.MqttDevices;
import io.phial.chaos.checker.Notification;
import io.phial.chaos.checker.OperatorApi;
import io.phial.chaos.checker.Protocol;
import io.phial.chaos.checker.ReportedAvailability;
import io.phial.chaos.checker.Script;
import io.phial.chaos.checker.ScriptRunner;
import io.phial.harness.Member;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.SessionRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Plays a run against node processes. One event loop runs all clients, while the calling thread
 * injects the faults. The clock is the wall clock, because the nodes' events use it.
 */
final class ProcessBackend implements Backend, AutoCloseable {
  /** Time for the history to catch up after packet loss. */
  private static final long CATCH_UP_MILLIS = 15_000;

  private static final long WATCH_MILLIS = 100;
  private static final int COUNTS_PER_LIST = 7;
  private static final int LIST_MAX = 10_000;
  private static final int SNAPSHOT_ATTEMPTS = 10;
  private static final int CONNECTIONS_PER_NODE = 8;
  private static final long SESSION_MILLIS = 3_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Work for the calling thread. */
  interface Chore {
    void run() throws IOException, InterruptedException;
  }

  private final NodeProcesses nodes;
  private final HttpOperatorApi api;
  private final ProcessFaultInjector injector;
  private final History history;
  private final PrintWriter out;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final Context loop = vertx.getOrCreateContext();
  private final NetClient connections = vertx.createNetClient();
  private final HttpClient https =
      vertx.createHttpClient(
          new HttpClientOptions().setSsl(true).setTrustAll(true).setVerifyHost(false),
          new PoolOptions().setHttp1MaxSize(CONNECTIONS_PER_NODE));
  private final String token;
  private final BlockingQueue<Chore> chores = new LinkedBlockingQueue<>();
  private final @Nullable Mosquitto broker;
  private volatile long originMillis;
  private boolean isOver;
  private @Nullable SiteServer sites;
  private long counts;

  ProcessBackend(
      NodeProcesses nodes, @Nullable Mosquitto broker, History history, PrintWriter out) {
    this.broker = broker;
    this.nodes = nodes;
    this.token = nodes.token("clients");
    this.api = new HttpOperatorApi(nodes, this);
    this.injector = new ProcessFaultInjector(nodes, this, history);
    this.history = history;
    this.out = out;
  }

  /** Makes {@link #play} do this while the clients run. The snapshots wait for its end. */
  void meanwhile(Chore chore) {
    chores.add(chore);
  }

  /** Gives the run its sites, at an address that the nodes reach. Call it before {@link #play}. */
  void serveSites(String host) {
    sites = new SiteServer(host, nodes, this, history);
  }

  @Override
  public Optional<Sites> sites() {
    return Optional.ofNullable(sites);
  }

  /** Returns the means to ask the nodes about the run that is over. */
  HttpAvailability numbers() {
    return new HttpAvailability(nodes, originMillis);
  }

  /** Starts the nodes, plays the run and takes the snapshots. */
  void play(Script script, double lossShare) throws IOException, InterruptedException {
    broker().ifPresent(Broker::start);
    if (!nodes.start(this::onOutput)) {
      history.couldNotCheck("the nodes did not form a cluster");
      return;
    }
    if (broker != null) {
      // The nodes have just connected to it. No fault of the run explains their wait for devices.
      Thread.sleep(MqttDevices.RETURN_MILLIS);
    }
    playOnRunningNodes(script, lossShare);
  }

  /** Takes a line that a node has printed. */
  void onOutput(String line) {
    parse(line).ifPresent(history::add);
  }

  /** Like {@link #play}, for a caller that has started the broker and the nodes. */
  void playOnRunningNodes(Script script, double lossShare)
      throws IOException, InterruptedException {

    if (!token.isEmpty()) {
      // The first handshakes load many classes, which would make the clients stand still.
      for (Member node : nodes.regular()) {
        send(node, new RequestOptions().setURI("/livez")).otherwiseEmpty().await();
      }
    }
    if (lossShare > 0) {
      nodes.beginLoss(lossShare);
    }
    originMillis = System.currentTimeMillis();
    out.println("0.00 s is " + Instant.ofEpochMilli(originMillis));
    loop.exceptionHandler(e -> history.couldNotCheck("a client failed: " + e));
    ScriptRunner run =
        new ScriptRunner(script, this, history, () -> chores.add(() -> isOver = true));
    loop.runOnContext(_ -> {
      watchForStalls(new StallWatch(history::couldNotCheck));
      run.start();
    });
    while (!isOver) {
      chores.take().run();
    }
    if (lossShare > 0) {
      if (!nodes.endLoss()) {
        history.clusterFailed("not whole again after the packet loss has ended");
      }
      Thread.sleep(CATCH_UP_MILLIS);
    }
    for (int node = 0; node < nodes(); node++) {
      addSnapshot(node);
    }
    // This takes a while, so it comes after all snapshots.
    for (int node = 0; node < nodes(); node++) {
      try {
        history.add(api.kept(node, history.secrets(), vertx));
      } catch (IOException e) {
        history.couldNotCheck("cannot read what " + Backend.name(node) + " has kept: " + e);
      }
    }
  }

  private void watchForStalls(StallWatch watch) {
    long dueMillis = nowMillis() + WATCH_MILLIS;
    later(
        WATCH_MILLIS,
        () -> {
          watch.onTimer(dueMillis, nowMillis());
          watchForStalls(watch);
        });
  }

  @Override
  public long nowMillis() {
    return System.currentTimeMillis() - originMillis;
  }

  @Override
  public void later(long millis, Runnable task) {
    if (millis == 0) {
      loop.runOnContext(_ -> task.run());
    } else {
      vertx.setTimer(millis, _ -> task.run());
    }
  }

  @Override
  public ClientLink link(Protocol protocol, ClientLink.Sender sender, IntConsumer onSentAway) {
    if (protocol == Protocol.BROKER) {
      SocketAddress address = Objects.requireNonNull(broker).address();
      return new StreamLink(
          ClientFraming.BROKER, sender, "", n -> connections.connect(address), n -> {});
    }
    int offset =
        switch (protocol) {
          case HTTP -> 0;
          case TCP, UDP -> NodeProcesses.BEATS;
          case WEBSOCKET -> NodeProcesses.WEBSOCKET;
          case MQTT, BROKER -> NodeProcesses.MQTT;
        };
    List<SocketAddress> ports =
        nodes.all().stream()
            .map(node -> SocketAddress.inetSocketAddress(node.port() + offset, node.address()))
            .toList();
    if (protocol == Protocol.UDP) {
      var link =
          new DatagramLink(
              sender,
              new SplittableRandom(),
              token.isEmpty() ? null : this::requestSession,
              onSentAway);
      DatagramSocket socket = vertx.createDatagramSocket();
      socket.handler(
          packet -> link.onDatagram(packet.data().getBytes(), indexOf(packet.sender(), ports)));
      link.use(
          (data, node) ->
              socket.send(Buffer.buffer(data), ports.get(node).port(), ports.get(node).host()),
          socket::close);
      return link;
    }
    ClientFraming framing = ClientFraming.valueOf(protocol.name());
    return new StreamLink(
        framing, sender, token, n -> connections.connect(ports.get(n)), onSentAway);
  }

  private static int indexOf(SocketAddress sender, List<SocketAddress> ports) {
    return Math.max(
        0, ports.indexOf(SocketAddress.inetSocketAddress(sender.port(), sender.hostAddress())));
  }

  private Future<String> requestSession(int node, Hello hello) {
    RequestOptions request =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setURI(SessionRequest.target(hello))
            .setConnectTimeout(SESSION_MILLIS)
            .setIdleTimeout(SESSION_MILLIS);
    return send(nodes.all().get(node), request);
  }

  private Future<String> send(Member node, RequestOptions request) {
    request.setHost(node.address()).setPort(node.port() + NodeProcesses.HTTPS);
    return https
        .request(request.putHeader("Authorization", "Bearer " + token))
        .compose(opened -> opened.send().compose(HttpClientResponse::body))
        .map(Buffer::toString);
  }

  @Override
  public Optional<Broker> broker() {
    return Optional.ofNullable(broker);
  }

  @Override
  public Optional<OperatorApi> api() {
    return Optional.of(api);
  }

  @Override
  public int nodes() {
    return nodes.regular().size();
  }

  @Override
  public Set<Integer> cutOffNodes() {
    return injector.cutOffNodes();
  }

  @Override
  public void count(int node) {
    long askedMillis = nowMillis();
    nodes.askSoon(
        nodes.all().get(node),
        "/v1/expectations",
        answer -> {
          Map<String, Boolean> met = new HashMap<>();
          answer
              .path("expectations")
              .forEach(row -> met.put(row.path("id").asText(), row.path("met").asBoolean()));
          boolean isPartial = answer.path("partial").asBoolean();
          history.add(new History.Count(node, askedMillis, nowMillis(), isPartial, met));
        });
    if (sites != null && counts++ % COUNTS_PER_LIST == 0) {
      nodes.askSoon(nodes.all().get(node), "/v1/alerts", this::noteIncidents);
    }
  }

  private void noteIncidents(JsonNode answer) {
    if (answer.path("partial").asBoolean()) {
      return;
    }
    for (JsonNode it : answer.path("alerts")) {
      if (!it.hasNonNull("downMs") || it.path("kind").asText().equals("PHIAL")) {
        history.withdrawListed(it.path("episode").asText());
      } else {
        history.addListed(
            it.path("episode").asText(),
            ReportedAvailability.Incident.listed(
                it.path("subject").asText(),
                it.path("since").asLong() - originMillis,
                it.path("recoveredAt").asLong() - originMillis,
                it.path("downMs").asLong(),
                nowMillis()));
      }
    }
  }

  @Override
  public FaultInjector injector() {
    return injector;
  }

  /** Adds the load, because on an overloaded machine the other nodes are not healthy either. */
  @Override
  public void log(Object line) {
    long load = Math.round(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
    String text = History.seconds(nowMillis()) + ": " + line + ", load average " + load;
    meanwhile(() -> out.println(text));
  }

  /** Asks a question that blocks, and passes the answer to the event loop. A failure means no. */
  void inBackground(Callable<Boolean> question, Consumer<Boolean> onAnswer) {
    loop.executeBlocking(question, false).otherwise(false).onSuccess(onAnswer::accept);
  }

  private void addSnapshot(int node) throws InterruptedException {
    Member member = nodes.all().get(node);
    if (!member.isRunning()) {
      history.nodeFailed(member + " does not run at the end");
      return;
    }
    for (int attempt = 1; attempt <= SNAPSHOT_ATTEMPTS; attempt++) {
      try {
        history.add(snapshot(node, member));
        return;
      } catch (IOException e) {
        if (attempt == SNAPSHOT_ATTEMPTS) {
          history.couldNotCheck("no snapshot of " + member + ": " + e.getMessage());
        }
        Thread.sleep(1_000);
      }
    }
  }

  private History.Snapshot snapshot(int node, Member member)
      throws IOException, InterruptedException {
    long atMillis = nowMillis();
    JsonNode page = nodes.ask(member, "/v1/clients?limit=" + LIST_MAX);
    Map<String, String> verdicts = new HashMap<>();
    page.path("clients")
        .forEach(row -> verdicts.put(row.path("id").asText(), row.path("verdict").asText()));
    if (page.path("partial").asBoolean() || page.path("total").asInt() != verdicts.size()) {
      throw new IOException("its list of clients is partial");
    }
    List<Notification> alerts = ReceiverServer.listed(nodes.ask(member, "/v1/alerts"), atMillis);
    List<Event> log = new ArrayList<>();
    for (String line : nodes.eventLog(member)) {
      // The events of earlier rounds may be gone.
      if (line.startsWith("{\"missed\"")
          && !(history.followsEarlierRun()
              && log.stream().allMatch(event -> event.atMillis() < 0))) {
        throw new IOException("its events have a gap: " + line);
      }
      parse(line).ifPresent(log::add);
    }
    history.addAlertList(alerts);
    return new History.Snapshot(node, atMillis, verdicts, log);
  }

  /** Returns nothing unless the line is an event about a client. */
  private Optional<Event> parse(String line) {
    JsonNode json;
    try {
      json = JSON.readTree(line);
    } catch (JsonProcessingException e) {
      return Optional.empty();
    }
    if (!json.path("kind").asText().equals("client")) {
      return Optional.empty();
    }
    return Optional.of(
        new Event(
            json.path("judge").asText() + "/" + json.path("life") + "/" + json.path("number"),
            json.path("id").asText(),
            json.path("to").asText(),
            json.path("partial").asBoolean(),
            json.path("reason").asText(),
            nodes.clockSteps.trueMillis(json.path("at").asLong()) - originMillis,
            nowMillis()));
  }

  @Override
  public void close() {
    vertx.close().await();
    if (sites != null) {
      sites.close();
    }
  }
}
