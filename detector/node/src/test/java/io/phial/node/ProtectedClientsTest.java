package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.client.access.Credentials;
import io.phial.client.watch.ForbiddenException;
import io.phial.client.watch.PhialWatcher;
import io.phial.client.watch.WatchedClient;
import io.phial.client.watch.WatcherStatus;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.cli.CommandLineFixture;
import io.phial.protocol.FailedCheck;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.StringWriter;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The SDK, the watcher and the commands against a node with access control and TLS. */
class ProtectedClientsTest {
  private static final long HOUR_MILLIS = 3_600_000;
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final int TLS_PORT = freePort();
  private static final int HTTPS_PORT = freePort();
  private static final String API = "https://localhost:" + HTTPS_PORT;

  @TempDir static Path directory;
  private static Path certificate;
  private static Path key;
  private static PhialNode node;
  private static Vertx vertx;

  @BeforeAll
  static void start() throws Exception {
    Program.need("openssl", "openssl");
    TlsTest.certify(directory, "test");
    certificate = directory.resolve("cert.pem");
    key = directory.resolve("key.pem");
    Map<String, String> settings =
        Map.of(
            "tcp.tls-port", Integer.toString(TLS_PORT),
            "http.tls-port", Integer.toString(HTTPS_PORT),
            "tls.cert", certificate.toString(),
            "tls.key", key.toString(),
            "clients.secret-file", write("secret", "0123456789abcdef".repeat(2)).toString(),
            "auth.jwks", write("jwks.json", ISSUER.jwks()).toString());
    vertx = Vertx.vertx();
    node = new PhialNode(NodeFixture.config("n1", settings), "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      await(vertx.close());
      await(node.stop());
    }
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldReportARefusalAndBeatOnceTheTokenIsReplaced(Transport transport) throws Exception {
    String id = "shop/" + transport;
    Path file = write("token", token("bank/", HOUR_MILLIS));
    try (Phial phial = client(id, transport, "localhost").tokenFile(file).connect()) {
      until("a refusal", () -> phial.status().problem().contains("forbidden"));
      assertThat(phial.status().registrations()).isZero();
      write("token", token("shop/", HOUR_MILLIS));
      until("acks", () -> phial.status().acknowledged() >= 3);
    }
    untilLast(node, id, "LEFT");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldReportAFailureRightAfterItsStart(Transport transport) throws Exception {
    String id = "shop/failed-" + transport;
    assertThat(client(id, transport, "localhost").connect().gone("no disk")).isTrue();
    untilLast(node, id, "DEAD");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldRejectACertificateForAnotherHost(Transport transport) throws Exception {
    try (Phial phial = client("shop/misled", transport, "127.0.0.1").connect()) {
      until("a rejection", () -> phial.status().problem().contains("untrusted certificate"));
    }
    assertThat(NodeFixture.told(node, "shop/misled")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"TCP", "UDP", "HTTP"})
  void shouldGivePeersAnAddressAndRefuseAGroupThatTheyMayNotRead(String way) throws Exception {
    String id = "shop/called-" + way + "/0";
    Phial.Builder builder =
        way.equals("HTTP") ? client(id, API) : client(id, Transport.valueOf(way), "localhost");
    try (Phial phial = builder.address("fd00::5", 8080).connect();
        PhialWatcher watcher =
            PhialWatcher.builder()
                .caFile(certificate)
                .token(token("shop/called-" + way, HOUR_MILLIS))
                .connect(List.of(API))) {
      until("acks", () -> phial.status().acknowledged() > 0);
      for (String prefix : List.of("", "shop", "shop/call*", "shop/called-" + way + "/")) {
        assertThat(watcher.pick(prefix, 1).join())
            .extracting(WatchedClient::address)
            .containsExactly(new Endpoint("fd00::5", 8080));
      }
      for (String prefix : List.of("bank/", "shop/called", "shop/called-" + way + "x")) {
        assertThatThrownBy(watcher.pick(prefix, 1)::join)
            .hasCauseInstanceOf(ForbiddenException.class)
            .hasMessageContaining("read right for " + prefix);
      }
      watcher.onDead("shop/", change -> {}).onDead("bank/", change -> {});
      until("a complaint", () -> watcher.status().problem().contains("read right for bank/"));
    }
  }

  /** Returns a client that has connected with a token of a few seconds. */
  private static Phial connectBriefly(Phial.Builder builder, String file) throws Exception {
    Phial phial = builder.tokenFile(write(file, token("shop/", 5_000))).connect();
    until(
        "an ack",
        () -> {
          write(file, token("shop/", 5_000));
          return phial.status().registered();
        });
    return phial;
  }

  @Test
  void shouldCloseAConnectionWhoseTokenHasExpired() throws Exception {
    try (Phial phial = connectBriefly(client("shop/expired", Transport.TCP, "localhost"), "ends")) {
      until("a refusal", () -> phial.status().problem().contains("has expired"));
      untilLast(node, phial.id(), "DEAD");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 2_000})
  void shouldComeBackWithARenewedTokenWithoutBeingDead(int intervalMillis) throws Exception {
    String id = "shop/renewed-" + intervalMillis;
    var builder =
        client(id, Transport.TCP, "localhost").interval(Duration.ofMillis(intervalMillis));
    try (Phial phial = connectBriefly(builder, "renewed-beat")) {
      write("renewed-beat", token("shop/", HOUR_MILLIS));
      until("a new connection", () -> phial.status().registrations() > 1);
      untilLast(node, id, "ALIVE");
      assertThat(NodeFixture.told(node, id)).noneMatch(change -> change.contains("DEAD"));
    }
  }

  @Test
  void shouldEndTheKeyOfARevokedTokenAndKeepItsRenewedClient() throws Exception {
    String leaked = token("shop/", HOUR_MILLIS);
    Path file = write("revoked", leaked);
    Duration interval = Duration.ofSeconds(1);
    try (Phial thief = client("shop/thief", Transport.UDP, "localhost").token(leaked).connect();
        Phial owner =
            client("shop/owner", Transport.UDP, "localhost")
                .interval(interval)
                .tokenFile(file)
                .connect()) {
      until("acks", () -> thief.status().acknowledged() > 0 && owner.status().acknowledged() > 0);
      write("revoked", token("shop/", 2 * HOUR_MILLIS));
      String admin =
          ISSUER.issue(
              new Rights(
                  "a", List.of(), List.of(), true, System.currentTimeMillis() + HOUR_MILLIS));

      assertThat(RecoveryFixture.phialWith(admin, node, "revoke", Rights.Credential.idOf(leaked)))
          .startsWith("0 ");

      until("the end", 90, () -> NodeFixture.told(node, "shop/thief").toString().contains("DEAD"));
      long acks = owner.status().acknowledged();
      until("more acks", () -> owner.status().acknowledged() > acks + 3);
      assertThat(owner.status().registrations()).isEqualTo(2);
      assertThat(NodeFixture.told(node, "shop/owner")).noneMatch(change -> change.contains("DEAD"));
      untilLast(node, "shop/thief", "DEAD");
      thief.abandon();
    }
  }

  @Test
  void shouldTakeAFailedCheckOnlyWithTheRightToBeat() throws Exception {
    FailedCheck check = new FailedCheck(FailedCheck.State.FAILED, 0, "never came up: 404");
    Phial.Builder agent = client("shop/broken", Transport.TCP, "localhost").manual();
    Phial stranger = agent.tokenFile(write("other", token("bank/", HOUR_MILLIS))).connect();
    assertThat(FailedChecks.report(stranger, check)).isFalse();
    assertThat(NodeFixture.told(node, "shop/broken")).isEmpty();
    agent.tokenFile(write("own", token("shop/", HOUR_MILLIS)));
    until("a confirmation", () -> FailedChecks.report(agent.connect(), check));
    untilLast(node, "shop/broken", "DEAD");
    assertThat(NodeFixture.told(node, "shop/broken")).containsExactly("UNKNOWN DEAD");
  }

  @Test
  void shouldFollowARedirectToANodeWithTheSameName() throws Exception {
    int port = fakeNode(true, "ACK\nMOVED 127.0.0.1:" + TLS_PORT + "\n", new StringWriter());
    try (Phial phial = client("shop/moved", "tls://localhost:" + port).connect()) {
      untilLast(node, phial.id(), "ALIVE");
    }
  }

  @Test
  void shouldNotTakeItsTokenToAnUnverifiedRedirectTarget() throws Exception {
    StringWriter stolen = new StringWriter();
    String moved = "ACK\nMOVED 127.0.0.1:" + fakeNode(false, "ACK\nACK\n", stolen) + "\n";
    StringWriter received = new StringWriter();
    try (Phial plain = client("shop/a", "localhost:" + fakeNode(false, moved, received)).connect();
        Phial tls =
            client("shop/b", "tls://localhost:" + fakeNode(true, moved, received)).connect()) {
      until("acks", () -> plain.status().acknowledged() > 2 && tls.status().acknowledged() > 2);
      plain.abandon();
      tls.abandon();
    }
    assertThat(received.toString()).contains("AUTH ");
    assertThat(stolen.toString()).doesNotContain("AUTH ");
  }

  @Test
  void shouldGetTheEventsFromWhileItsTokenWasExpired() throws Exception {
    List<String> changes = new CopyOnWriteArrayList<>();
    Path file = directory.resolve("reader");
    try (PhialWatcher watcher =
        PhialWatcher.builder().tokenFile(file).caFile(certificate).connect(List.of(API))) {
      watcher.onChange("shop/late", change -> changes.add(change.to() + " " + change.inferred()));
      until(
          "a stream",
          () -> {
            write("reader", token("shop/", 1_500));
            return watcher.status().connected();
          });
      until("the expiry", () -> watcher.status().problem().contains("unauthorized"));
      try (Phial phial = client("shop/late", Transport.TCP, "localhost").connect()) {
        until("an ack", () -> phial.status().registered());
      }
      write("reader", token("shop/", HOUR_MILLIS));
      until("both events", () -> changes.contains("LEFT false"));
      assertThat(changes).startsWith("ALIVE false");
    }
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldOutlastAFailingSupplierAndStopCallingItWhenClosed(Transport transport)
      throws Exception {
    String id = "shop/supplied-" + transport;
    List<String> warnings = new CopyOnWriteArrayList<>();
    AtomicBoolean isDown = new AtomicBoolean();
    Phial.Builder builder =
        Credentials.warningTo(warnings::add)
            .withCaFile(certificate)
            .applyTo(client(id, transport, "localhost"))
            .tokenSupplier(() -> {
              if (isDown.get()) {
                throw new ConnectException();
              }
              return token("shop/", 3_000);
            });
    try (Phial phial = builder.connect()) {
      until("an ack", () -> phial.status().registered());
      isDown.set(true);
      until("a warning", () -> warnings.toString().contains("threw java.net.ConnectException"));
      // A new client shows when the last token has expired.
      until(
          "the expiry",
          () -> {
            Phial late = builder.id(id + "-late").connect();
            until(
                "an outcome",
                () -> late.status().registered() || !late.status().problem().isEmpty());
            boolean isTold = late.status().problem().contains("the token supplier threw");
            late.abandon();
            return isTold;
          });
      // A datagram client needs no token to go on, but a connection ends with its token.
      isDown.set(transport == Transport.UDP);
      long acks = phial.status().acknowledged();
      until("more acks", () -> phial.status().acknowledged() > acks + 3);
      isDown.set(false);
    }
    until(
        "the supplier's thread ends",
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("phial-token")));
  }

  @Test
  void shouldNotBreakABusyStreamWhenItsTokenIsRenewed() throws Exception {
    AtomicInteger changes = new AtomicInteger();
    AtomicLong firstExpiry = new AtomicLong(Long.MAX_VALUE);
    Path file = directory.resolve("renewed");
    try (PhialWatcher watcher =
        PhialWatcher.builder().tokenFile(file).caFile(certificate).connect(List.of(API))) {
      watcher.onChange("shop/busy", change -> changes.incrementAndGet());
      until(
          "a stream",
          () -> {
            write("renewed", token("shop/", 3_000));
            firstExpiry.set(System.currentTimeMillis() + 3_000);
            return watcher.status().connected();
          });
      write("renewed", token("shop/", HOUR_MILLIS));
      WatcherStatus before = watcher.status();
      // Events keep the watcher from reopening the stream of its own accord.
      for (int i = 0; System.currentTimeMillis() < firstExpiry.get() + 500; i++) {
        int seen = changes.get();
        Phial phial =
            client("shop/busy/" + i, Transport.TCP, "localhost")
                .interval(Duration.ofSeconds(30))
                .connect();
        until("its event", () -> changes.get() > seen);
        phial.close();
      }
      assertThat(watcher.status()).isSameAs(before);
    }
  }

  @Test
  void shouldTellTheUserOfACommandWhatToDo() throws Exception {
    String api = "--node=" + API;
    String ca = "--ca-file=" + certificate;
    Rights none =
        new Rights("s", List.of(), List.of(), true, System.currentTimeMillis() + HOUR_MILLIS);
    String token = "--token-file=" + write("cli", ISSUER.issue(none));
    assertThat(errorOf("members", api)).hasLineCount(1).contains("untrusted", "--ca-file");
    // Without any token, the node's own user would get in.
    String wrong = "--token-file=" + write("wrong", "a.b.c");
    assertThat(errorOf("watch", api, ca, wrong))
        .hasLineCount(1)
        .contains("unauthorized", "--token-file");
    assertThat(errorOf("clients", api, ca, token)).hasLineCount(1).contains("forbidden", "--read");
    write("cli", token("shop/", HOUR_MILLIS));
    assertThat(errorOf("check", "n1", api, ca, token)).isEmpty();
  }

  private static String errorOf(String... command) {
    CommandLineFixture phial = new CommandLineFixture();
    phial.run(command);
    return phial.errors();
  }

  private static Phial.Builder client(String id, Transport transport, String host) {
    return transport == Transport.TCP
        ? client(id, "tls://" + host + ":" + TLS_PORT)
        : client(id, node.info().udp().toString())
            .sessionUrls(List.of("https://" + host + ":" + HTTPS_PORT));
  }

  private static Phial.Builder client(String id, String address) {
    return Phial.builder()
        .id(id)
        .nodes(address)
        .interval(Duration.ofMillis(50))
        .caFile(certificate)
        .token(token("shop/", HOUR_MILLIS));
  }

  /** Starts a server that gives the same reply to all input, and returns its port. */
  private static int fakeNode(boolean tls, String reply, StringWriter received) throws Exception {
    var pem =
        new PemKeyCertOptions().setCertPath(certificate.toString()).setKeyPath(key.toString());
    var server = vertx.createNetServer(new NetServerOptions().setSsl(tls).setKeyCertOptions(pem));
    server.connectHandler(socket ->
        socket.handler(data -> {
          received.append(data.toString());
          socket.write(reply);
        }));
    return await(server.listen(0, "127.0.0.1")).actualPort();
  }

  private static String token(String prefix, long millis) {
    List<String> ids = List.of(prefix);
    return ISSUER.issue(new Rights("s", ids, ids, false, System.currentTimeMillis() + millis));
  }

  private static Path write(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name), text);
  }
}
