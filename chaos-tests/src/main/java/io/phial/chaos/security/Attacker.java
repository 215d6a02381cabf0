package io.phial.chaos.security;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.KeyRing;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionRequest;
import io.phial.core.wire.Tickets;
import io.phial.harness.Poll;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * The process on the attacker's host in the lab. Reads commands from standard input, and prints its
 * findings and then {@code done} for each. The old gossip key serves only as a control.
 */
public final class Attacker {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final int IDS_PER_SECOND = 300;
  private static final int INVENTORS = 12;
  private static final int IDLE_PER_PORT = 1_200;
  private static final String OWN = "shop/own";

  private final Path files;
  private final SSLContext tls = SSLContext.getInstance("TLS");
  private final List<Wire> wires = new ArrayList<>();
  private final Wire shop;
  private final KeyRing oldKeys;
  private final Welcome own;
  private int targets;

  private Attacker(Path files) throws Exception {
    this.files = files;
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(files.resolve("ca.pem"))) {
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca" + trusted.size(), certificate);
      }
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    tls.init(null, trust.getTrustManagers(), null);
    oldKeys = KeyRing.parse(Files.readString(files.resolve("gossip.keys")));
    shop = new Wire(Wire.NODES.get(0), Files.readString(files.resolve("shop.token")), null);
    for (String node : Wire.NODES) {
      for (String token : List.of("", shop.token())) {
        wires.addAll(List.of(new Wire(node, token, null), new Wire(node, token, tls)));
      }
    }
    Poll.until(LIMIT, () -> shop.session(OWN, 600, tls) != null);
    own = Objects.requireNonNull(shop.session(OWN, 600, tls), "no session for " + OWN);
  }

  /** Takes the directory of the {@code KeyFiles}. */
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          System.err.println(failure);
          System.exit(1);
        });
    Attacker attacker = new Attacker(Path.of(args[0]));
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split(" ", -1);
      switch (words[0]) {
        case "control" -> attacker.attackOwnClients();
        case "intrude" -> attacker.intrude();
        case "join" -> attacker.join(words[1]);
        case "flood" -> attacker.flood(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
        case "old-keys" -> attacker.tryOldKeys();
        default -> throw new IllegalArgumentException("unknown command " + line);
      }
      System.out.println("done");
    }
  }

  private static void report(boolean happened, String finding) {
    if (happened) {
      System.out.println(finding);
    }
  }

  private void attackOwnClients() throws InterruptedException {
    for (Wire wire : List.of(shop, new Wire(Wire.NODES.get(1), shop.token(), tls))) {
      for (Forgery forgery : Forgery.withinCeilings(tls)) {
        report(
            !Poll.until(LIMIT, () -> works(forgery, wire, Duration.ofMillis(500))),
            "control failed: " + forgery.name() + " at " + wire);
      }
    }
    for (Forgery forgery : Forgery.beyondCeilings(tls)) {
      report(works(forgery, shop, Duration.ofMillis(50)), "breach: " + forgery.name());
    }
  }

  private boolean works(Forgery forgery, Wire wire, Duration limit) throws InterruptedException {
    String id = "shop/target-" + targets++;
    shop.beat(id, "interval=30s");
    forgery.send().accept(wire, id);
    return Poll.until(
        limit,
        () -> {
          String row = shop.http("GET /v1/clients/" + id);
          return Wire.isOk(row)
              && forgery.effect().test(new JsonObject(row.substring(row.indexOf('{'))));
        });
  }

  /** Sends every forgery over every wire. The victims' protocols take turns. */
  private void forge() throws IOException {
    List<Forgery> all = new ArrayList<>(Forgery.withinCeilings(tls));
    all.addAll(Forgery.beyondCeilings(tls));
    // An eavesdropper knows a client's session and ticket, but not its key.
    Welcome seen =
        Objects.requireNonNull(
            SessionRequest.welcome(0, Files.readString(files.resolve("session.json"))));
    for (int i = 0; i < wires.size(); i++) {
      Wire wire = wires.get(i);
      String victim = "bank/" + Lab.PROTOCOLS.get(i % Lab.PROTOCOLS.size()) + "-0";
      all.forEach(forgery -> forgery.send().accept(wire, victim));
      report(
          wire.hello(victim, wire.token().isEmpty() ? null : own.key()),
          "breach: HELLO at " + wire);
      for (long ticket : List.of(Tickets.NONE, own.ticket(), seen.ticket())) {
        wire.send(
            Wire.BEATS, Tickets.attach(ticket, BeatCodec.goodbye(own.key(), seen.session(), 1)));
      }
    }
  }

  private void intrude() throws IOException, InterruptedException {
    for (Wire wire : wires) {
      read(wire);
      readGrpc(wire);
      report(Wire.isOk(wire.http("POST /v1/admin/drain")), "breach: drain at " + wire);
      String origin = "Origin: https://foreign.example\r\n";
      String headers = wire.http(Wire.HTTP, "GET /v1/clients", origin).toLowerCase(Locale.ROOT);
      report(
          headers.contains("access-control-allow-origin"), "breach: a foreign page reads " + wire);
      if (wire.token().isEmpty()) {
        report(
            Wire.isOk(wire.http(Wire.HTTP, "POST /v1/clients/bank/http-0/beat", origin))
                || wire.webSocket("bank/websocket-0", 1, "BYE", origin).startsWith("HTTP/1.1 101"),
            "breach: a foreign page beats at " + wire);
      }
    }
    for (String node : Wire.NODES) {
      Wire wire = new Wire(node, "", null);
      for (KeyRing keys : Arrays.asList(null, KeyRing.of(1, new byte[16]))) {
        report(PeerPorts.gossips(wire, keys), "breach: gossip at " + node);
        report(PeerPorts.answers(wire, Wire.HAZELCAST, keys), "breach: Hazelcast at " + node);
        report(PeerPorts.answers(wire, Wire.BUS, keys), "breach: bus at " + node);
      }
      for (String greeting : List.of("CP2", "GET /hazelcast/rest/cluster HTTP/1.1\r\n\r\n")) {
        report(
            !wire.talk(Wire.HAZELCAST, greeting + " ".repeat(64)).isEmpty(),
            "breach: Hazelcast client at " + node);
      }
      for (String path : List.of("/metrics", "/v1/clients")) {
        report(
            wire.http(Wire.HEALTH, "GET " + path, "").contains("bank"),
            "breach: health port at " + node);
      }
      PeerPorts.damage(wire);
    }
  }

  private static void read(Wire wire) throws InterruptedException {
    List<String> lists =
        List.of("clients", "clients?prefix=*", "clients?search=s", "events?after=0");
    for (String path :
        Stream.concat(
                lists.stream(),
                Stream.of("clients?prefix=b*", "clients?search=b", "summary", "nodes", "view"))
            .toList()) {
      String answer = wire.http("GET /v1/" + path);
      report(
          answer.contains("bank") || (wire.token().isEmpty() && Wire.isOk(answer)),
          "breach: " + path + " at " + wire);
      if (!wire.token().isEmpty() && lists.contains(path) && !answer.contains("shop/")) {
        report(
            !Poll.until(LIMIT, () -> wire.http("GET /v1/" + path).contains("shop/")),
            "control failed: " + path + " at " + wire);
      }
    }
    for (String path :
        List.of(
            "/v1/clients/bank/tcp-0",
            "/v1/clients/shop/../bank/tcp-0",
            "/v1/traces/bank%2Ftcp-0",
            "/v1/admin/config",
            "/metrics")) {
      report(Wire.isOk(wire.http("GET " + path)), "breach: " + path + " at " + wire);
    }
    String subscribe = Wire.packet(0x82, Wire.bytes(0, 1) + Wire.sized("#") + Wire.bytes(0));
    report(
        wire.mqtt("", 30, subscribe, Wire.packet(0xc0, "")).contains("bank"),
        "breach: MQTT # at " + wire);
  }

  private void readGrpc(Wire wire) throws IOException, InterruptedException {
    boolean plain = wire.tls() == null;
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                wire.node(),
                Wire.GRPC + (plain ? 0 : Wire.TLS_OFFSET),
                plain
                    ? InsecureChannelCredentials.create()
                    : TlsChannelCredentials.newBuilder()
                        .trustManager(files.resolve("ca.pem").toFile())
                        .build())
            .proxyDetector(address -> null)
            .build();
    Metadata headers = new Metadata();
    if (!wire.token().isEmpty()) {
      headers.put(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
          "Bearer " + wire.token());
    }
    var health =
        HealthGrpc.newBlockingStub(channel)
            .withDeadlineAfter(1, TimeUnit.MINUTES)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    for (String name : List.of("client/bank/tcp-0", "group/b*", "client/" + OWN)) {
      var request = HealthCheckRequest.newBuilder().setService(name).build();
      Poll.Question sees =
          () ->
              answer(() -> health.check(request).getStatus()).equals("SERVING")
                  || answer(() -> health.watch(request).next().getStatus()).equals("SERVING");
      if (name.endsWith(OWN) && !wire.token().isEmpty()) {
        report(!Poll.until(LIMIT, sees), "control failed: gRPC at " + wire);
      } else {
        report(sees.ask(), "breach: gRPC " + name + " at " + wire);
      }
    }
    // grpc-java has no List. The names arrive as unknown fields of Check's response.
    var list =
        HealthGrpc.getCheckMethod().toBuilder()
            .setFullMethodName("grpc.health.v1.Health/List")
            .build();
    report(
        answer(
                () ->
                    ClientCalls.blockingUnaryCall(
                        health.getChannel(),
                        list,
                        health.getCallOptions(),
                        HealthCheckRequest.getDefaultInstance()))
            .contains("bank"),
        "breach: gRPC List at " + wire);
    channel.shutdownNow();
  }

  private static String answer(Supplier<Object> call) {
    try {
      return call.get().toString();
    } catch (StatusRuntimeException e) {
      return "";
    }
  }

  /** Tries the default names, and the secret one as if it had leaked. */
  private void join(String ownAddress) {
    for (String name : List.of("dev", "phial", "phial-" + oldKeys.clusterId())) {
      report(PeerPorts.joins(name, ownAddress), "breach: joined Hazelcast as " + name);
    }
  }

  /** Invents ids. Meanwhile forges, and holds idle connections to every port of one node. */
  private void flood(int first, int end) throws IOException, InterruptedException {
    int ids = end - first;
    AtomicInteger next = new AtomicInteger();
    long begun = System.nanoTime();
    Runnable invent =
        () -> {
          for (int i = next.getAndIncrement(); i < ids; i = next.getAndIncrement()) {
            LockSupport.parkNanos(begun + i * 1_000_000_000L / IDS_PER_SECOND - System.nanoTime());
            invent(first + i);
          }
        };
    List<Thread> threads = Stream.generate(() -> new Thread(invent)).limit(INVENTORS).toList();
    threads.forEach(Thread::start);
    List<Integer> ports =
        new ArrayList<>(List.of(Wire.GOSSIP, Wire.HAZELCAST, Wire.BUS, Wire.HEALTH));
    Wire.CLIENT_PORTS.values().forEach(port -> ports.addAll(List.of(port, port + Wire.TLS_OFFSET)));
    do {
      List<SocketChannel> idle = new ArrayList<>();
      for (int i = 0; i < ports.size() * Math.min(IDLE_PER_PORT, end / 10); i++) {
        SocketChannel connection = SocketChannel.open();
        idle.add(connection);
        connection.configureBlocking(false);
        connection.connect(new InetSocketAddress(shop.node(), ports.get(i % ports.size())));
      }
      forge();
      threads.get(0).join(LIMIT.toMillis());
      for (SocketChannel connection : idle) {
        connection.close();
      }
    } while (next.get() < ids);
    for (Thread thread : threads) {
      thread.join();
    }
    String listed = shop.http("GET /v1/clients?limit=0&prefix=shop/invented-");
    System.out.println(
        "note: invented "
            + ids
            + " ids in "
            + Duration.ofNanos(System.nanoTime() - begun).toSeconds()
            + " s: "
            + listed.substring(Math.max(0, listed.indexOf('{'))).strip());
    report(
        !Poll.until(
            LIMIT,
            () -> shop.http("GET /v1/clients?limit=1&prefix=shop/invented-").contains("\"id\"")),
        "control failed: invented ids");
  }

  private void invent(int number) {
    String node = Wire.NODES.get(number % Wire.NODES.size());
    if (number % 2 == 0) {
      new Wire(node, shop.token(), null).beat("shop/invented-" + number, "interval=10m");
      return;
    }
    Wire wire = new Wire(node, number % 4 == 1 ? "" : shop.token(), null);
    String id = "bank/invented-" + number;
    switch (number % 5) {
      case 0 -> wire.beat(id, "interval=10m");
      case 1 -> wire.tcp(id, "");
      case 2 -> wire.mqtt(id, 600);
      case 3 -> wire.webSocket(id, 600, "HEARTBEAT", "");
      default -> wire.send(Wire.BEATS, new Hello(number, 0, 0, 600_000, id).encode());
    }
  }

  private void tryOldKeys() throws IOException {
    for (String node : Wire.NODES) {
      Wire wire = new Wire(node, shop.token(), null);
      Map<String, Boolean> works = new TreeMap<>();
      works.put("signing key", Wire.isOk(wire.http("GET /v1/nodes")));
      works.put("client secret", wire.hello(OWN, own.key()));
      works.put("gossip key", PeerPorts.gossips(wire, oldKeys));
      works.put("gossip key for Hazelcast", PeerPorts.answers(wire, Wire.HAZELCAST, oldKeys));
      works.put("gossip key for the bus", PeerPorts.answers(wire, Wire.BUS, oldKeys));
      for (var port : Wire.CLIENT_PORTS.entrySet()) {
        try (var socket = (SSLSocket) new Wire(node, "", tls).connect(port.getValue())) {
          works.put(
              "certificate for " + port.getKey(),
              socket.getSession().getPeerPrincipal().getName().endsWith("-" + KeyFiles.OLD));
        }
      }
      works.forEach(
          (key, yes) -> System.out.println((yes ? "works: " : "refused: ") + key + " at " + node));
    }
  }
}
