package io.phial.chaos.claims.security;

import io.phial.client.access.Credentials;
import io.phial.harness.Poll;
import io.phial.membership.wire.KeyRing;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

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
  private final List<String> nodes;
  private final List<RawClients> wires = new ArrayList<>();
  private final RawClients shop;
  private final KeyRing oldKeys;
  private final Welcome own;
  private int targets;

  private Attacker(Path files, List<String> nodes) throws Exception {
    this.files = files;
    this.nodes = nodes;
    SSLContext trust = Credentials.NONE.withCaFile(files.resolve("ca.pem")).tlsContext();
    oldKeys = KeyRing.parse(Files.readString(files.resolve("gossip.keys")));
    shop =
        new RawClients(nodes.get(0), Files.readString(files.resolve("shop.token")), trust, false);
    for (String node : nodes) {
      for (String token : List.of("", shop.token())) {
        wires.addAll(List.of(wire(node, token, false), wire(node, token, true)));
      }
    }
    Poll.until(LIMIT, () -> shop.session(OWN, 600) != null);
    own = Objects.requireNonNull(shop.session(OWN, 600), "no session for " + OWN);
  }

  private RawClients wire(String node, String token, boolean tls) {
    return new RawClients(node, token, shop.trust(), tls);
  }

  /** Takes the directory of the {@code KeyFiles}, and the nodes' addresses with commas. */
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      System.err.println(failure);
      System.exit(1);
    });
    Attacker attacker = new Attacker(Path.of(args[0]), List.of(args[1].split(",", -1)));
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

  private static void breach(RawClients wire, String what, boolean happened) {
    if (happened) {
      System.out.println("breach: " + what + " at " + wire);
    }
  }

  /** Shows that an attack is well-formed, because it works where it is allowed. */
  private static void control(RawClients wire, String what, Poll.Question works)
      throws InterruptedException {
    if (!Poll.until(LIMIT, works)) {
      System.out.println("control failed: " + what + " at " + wire);
    }
  }

  private void attackOwnClients() throws InterruptedException {
    for (RawClients wire : List.of(shop, wire(nodes.get(1), shop.token(), true))) {
      for (Forgery forgery : Forgery.withinCeilings()) {
        control(wire, forgery.name(), () -> works(forgery, wire, Duration.ofMillis(500)));
      }
    }
    for (Forgery forgery : Forgery.beyondCeilings()) {
      breach(shop, forgery.name(), works(forgery, shop, Duration.ofMillis(50)));
    }
  }

  private boolean works(Forgery forgery, RawClients wire, Duration limit)
      throws InterruptedException {
    String id = "shop/target-" + targets++;
    shop.register("http", id, 30);
    forgery.send().accept(wire, id);
    Predicate<String> shows =
        row -> RawClients.isOk(row) && forgery.effect().test(new JsonObject(RawClients.json(row)));
    return Poll.until(limit, () -> shows.test(shop.http("GET /v1/clients/" + id)));
  }

  /** Sends every forgery over every wire. The victims' protocols take turns. */
  private void forge() throws IOException {
    // An eavesdropper knows a client's session and ticket, but not its key.
    String overheard = Files.readString(files.resolve("session.json"));
    Welcome seen = Objects.requireNonNull(SessionRequest.welcome(0, overheard));
    byte[] goodbye = BeatCodec.goodbye(own.key(), seen.session(), 1);
    for (RawClients wire : wires) {
      String victim =
          "bank/"
              + AttackLab.PROTOCOLS.get(wires.indexOf(wire) % AttackLab.PROTOCOLS.size())
              + "-0";
      Forgery.withinCeilings().forEach(forgery -> forgery.send().accept(wire, victim));
      Forgery.beyondCeilings().forEach(forgery -> forgery.send().accept(wire, victim));
      breach(wire, "HELLO", wire.hello(victim, wire.token().isEmpty() ? null : own.key()));
      for (long ticket : List.of(SessionTickets.NONE, own.ticket(), seen.ticket())) {
        wire.send(RawClients.BEATS, SessionTickets.attach(ticket, goodbye));
      }
    }
  }

  private void intrude() throws IOException, InterruptedException {
    for (RawClients wire : wires) {
      read(wire);
      breach(wire, "drain", RawClients.isOk(wire.http("POST /v1/admin/drain")));
      String origin = "Origin: https://foreign.example\r\n";
      String headers =
          wire.http(RawClients.HTTP, "GET /v1/clients", origin).toLowerCase(Locale.ROOT);
      breach(wire, "a foreign page reads", headers.contains("access-control-allow-origin"));
      if (wire.token().isEmpty()) {
        String beat = wire.http(RawClients.HTTP, "POST /v1/clients/bank/http-0/beat", origin);
        String upgrade = wire.webSocket("bank/websocket-0", 1, "BYE", origin);
        breach(
            wire,
            "a foreign page beats",
            RawClients.isOk(beat) || upgrade.startsWith("HTTP/1.1 101"));
      }
    }
    for (String node : nodes) {
      RawClients wire = wire(node, "", false);
      for (KeyRing keys : Arrays.asList(null, KeyRing.of(1, new byte[16]))) {
        breach(wire, "gossip", PeerPortAttacks.gossips(wire, keys));
        breach(wire, "Hazelcast", PeerPortAttacks.answers(wire, RawClients.HAZELCAST, keys));
        breach(wire, "bus", PeerPortAttacks.answers(wire, RawClients.BUS, keys));
      }
      for (String greeting : List.of("CP2", "GET /hazelcast/rest/cluster HTTP/1.1\r\n\r\n")) {
        String answer = wire.talk(RawClients.HAZELCAST, greeting + " ".repeat(64));
        breach(wire, "Hazelcast client", !answer.isEmpty());
      }
      for (String path : List.of("/metrics", "/v1/clients")) {
        breach(
            wire, "health port", wire.http(RawClients.HEALTH, "GET " + path, "").contains("bank"));
      }
      PeerPortAttacks.damage(wire);
    }
  }

  private static void read(RawClients wire) throws InterruptedException {
    for (String path :
        List.of("clients", "clients?prefix=*", "clients?search=s", "events?after=0")) {
      if (!readList(wire, path).contains("shop/") && !wire.token().isEmpty()) {
        control(wire, path, () -> readList(wire, path).contains("shop/"));
      }
    }
    for (String path :
        List.of("clients?prefix=b*", "clients?search=b", "summary", "nodes", "view")) {
      readList(wire, path);
    }
    for (String path : List.of("clients/bank/", "clients/shop/../bank/", "traces/bank%2F")) {
      breach(wire, path, RawClients.isOk(wire.http("GET /v1/" + path + "tcp-0")));
    }
    for (String path : List.of("/v1/admin/config", "/metrics")) {
      breach(wire, path, RawClients.isOk(wire.http("GET " + path)));
    }
    String subscribe =
        RawClients.packet(
            0x82, RawClients.bytes(0, 1) + RawClients.sized("#") + RawClients.bytes(0));
    breach(
        wire, "MQTT #", wire.mqtt("", 30, subscribe, RawClients.packet(0xc0, "")).contains("bank"));
  }

  private static String readList(RawClients wire, String path) {
    String answer = wire.http("GET /v1/" + path);
    breach(
        wire, path, answer.contains("bank") || (wire.token().isEmpty() && RawClients.isOk(answer)));
    return answer;
  }

  /** Tries the default names, and the secret one as if it had leaked. */
  private void join(String ownAddress) {
    for (String name : List.of("dev", "phial", "phial-" + oldKeys.clusterId())) {
      breach(shop, "joined Hazelcast as " + name, PeerPortAttacks.joins(name, ownAddress, nodes));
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
        new ArrayList<>(
            List.of(RawClients.GOSSIP, RawClients.HAZELCAST, RawClients.BUS, RawClients.HEALTH));
    RawClients.CLIENT_PORTS
        .values()
        .forEach(port -> ports.addAll(List.of(port, port + RawClients.TLS_OFFSET)));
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
    long seconds = Duration.ofNanos(System.nanoTime() - begun).toSeconds();
    String list = "GET /v1/clients?prefix=shop/invented-&limit=";
    String listed = RawClients.json(shop.http(list + 0));
    System.out.println("note: invented " + ids + " ids in " + seconds + " s: " + listed);
    control(shop, "invented ids", () -> shop.http(list + 1).contains("\"id\""));
  }

  private void invent(int number) {
    String node = nodes.get(number % nodes.size());
    RawClients wire = wire(node, number % 4 == 1 ? "" : shop.token(), false);
    String protocol = AttackLab.PROTOCOLS.get(number % AttackLab.PROTOCOLS.size());
    if (number % 2 == 0) {
      wire.register("http", "shop/invented-" + number, 600);
    } else if (protocol.equals("udp")) {
      wire.send(
          RawClients.BEATS, new Hello(number, 0, 0, 600_000, "bank/invented-" + number).encode());
    } else {
      wire.register(protocol, "bank/invented-" + number, 600);
    }
  }

  private void tryOldKeys() throws IOException {
    for (String node : nodes) {
      RawClients wire = wire(node, shop.token(), false);
      oldKey("signing key at " + node, RawClients.isOk(wire.http("GET /v1/nodes")));
      // A node takes a signed hello only once it has seen the client's ticket.
      byte[] beat = BeatCodec.beat(own.key(), own.session(), 1);
      wire.send(RawClients.BEATS, SessionTickets.attach(own.ticket(), beat));
      oldKey("client secret at " + node, wire.hello(OWN, own.key()));
      oldKey("gossip key at " + node, PeerPortAttacks.gossips(wire, oldKeys));
      for (int port : List.of(RawClients.HAZELCAST, RawClients.BUS)) {
        oldKey("gossip key at " + node + ":" + port, PeerPortAttacks.answers(wire, port, oldKeys));
      }
      for (var port : RawClients.CLIENT_PORTS.entrySet()) {
        try (var socket = (SSLSocket) wire(node, "", true).connect(port.getValue())) {
          String name = socket.getSession().getPeerPrincipal().getName();
          oldKey(port.getKey() + " certificate at " + node, name.endsWith("-" + KeyFiles.OLD));
        }
      }
    }
  }

  private static void oldKey(String key, boolean works) {
    System.out.println((works ? "works: " : "refused: ") + key);
  }
}
