package io.phial.node.probe;

import static io.phial.node.probe.RawServers.OK;
import static io.phial.node.probe.RawServers.answering;
import static io.phial.node.probe.RawServers.status;
import static io.phial.protocol.ProbeResult.PASSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.phial.node.Program;
import io.phial.node.config.Expectation;
import io.phial.node.config.OutboundSettings;
import io.phial.node.config.Url;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.AddressScope;
import io.phial.node.outbound.LinkLocal;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a comparison with curl cannot show. */
@Timeout(120)
class ProbeExecutorTest {
  private final Vertx vertx = Vertx.vertx();
  private final RawServers servers = new RawServers();
  private ProbeExecutor calls =
      new ProbeExecutor(
          vertx, new ProbeAllowList(false, List.of()), this::lookUp, AddressScope::of);
  private final CompletableFuture<Void> over = new CompletableFuture<>();
  private final List<Long> certificateEnds = new CopyOnWriteArrayList<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile boolean isNameServerBroken;

  @TempDir private Path dir;

  @AfterEach
  void stop() throws Exception {
    over.complete(null);
    servers.close();
    Await.completed(vertx.close());
  }

  private InetAddress[] lookUp(String name) throws UnknownHostException {
    if (name.startsWith("dark")) {
      over.join();
    } else if (isNameServerBroken) {
      throw new UnknownHostException(name + ": Temporary failure in name resolution");
    }
    return InetAddress.getAllByName(name.equals("moved.test") ? "169.254.1.1" : "127.0.0.1");
  }

  private Future<ProbeResult> start(String url, String... options) {
    Map<String, String> all = new HashMap<>(Map.of("url", url, "interval", "1m", "timeout", "1m"));
    for (int i = 0; i < options.length; i += 2) {
      all.put(options[i], options[i + 1]);
    }
    return calls.call(
        "", Expectation.of("site", all).probe(), first -> first, certificateEnds::add);
  }

  private ProbeResult call(String url, String... options) {
    return start(url, options).await();
  }

  private String site(String answer) throws Exception {
    return "http://shop.test:" + servers.plain(answering(request -> answer));
  }

  private Authority authority() throws Exception {
    Program.need("openssl", "openssl");
    var authority = new Authority(dir);
    authority.issue("root", "root", -9, 900, Authority.CA);
    authority.issue("middle", "root", -9, 5, Authority.CA);
    authority.issue("unused", "root", -9, 2, Authority.CA);
    authority.issue("site", "middle", -9, 90, "subjectAltName=DNS:shop.test");
    String trusted = authority.trust("root").toString();
    Outbound.of(vertx).configure(new OutboundSettings(null, null, List.of(), trusted));
    return authority;
  }

  @Test
  void shouldFailOnceTheNameServerDoes() throws Exception {
    int port = servers.plain(RawServers.hangingAfter(OK));
    assertThat(call("tcp://shop.test:" + port)).isEqualTo(PASSED);

    isNameServerBroken = true;

    for (String scheme : List.of("tcp", "http", "grpc")) {
      assertThat(call(scheme + "://shop.test:" + port))
          .isEqualTo(new ProbeResult(Outcome.NO_ANSWER, "no answer from the name server"));
    }
  }

  @Test
  void shouldReachAHealthySiteWhile800NamesHang() throws Exception {
    List<Future<ProbeResult>> dark = new ArrayList<>();
    for (int i = 0; i < 800; i++) {
      dark.add(start("http://dark" + i + ".test/", "timeout", "100ms"));
    }

    assertThat(dark).allMatch(one -> one.await().outcome() == Outcome.NO_ANSWER);
    assertThat(call(site(OK))).isEqualTo(PASSED);
  }

  @Test
  void shouldShakeHandsInFullAndReportTheEarliestEndOfTheChain() throws Exception {
    Authority authority = authority();
    List<Long> sessionStarts = new CopyOnWriteArrayList<>();
    int port =
        servers.tls(
            authority.keys("site", "middle", "unused"),
            as -> {},
            socket -> {
              sessionStarts.add(((SSLSocket) socket).getSession().getCreationTime());
              answering(request -> OK).serve(socket);
            });

    for (int i = 0; i < 3; i++) {
      assertThat(call("https://shop.test:" + port)).isEqualTo(PASSED);
      Thread.sleep(2);
    }

    assertThat(sessionStarts).hasSize(3).doesNotHaveDuplicates();
    assertThat(certificateEnds)
        .containsOnly(authority.read("middle").getNotAfter().toInstant().toEpochMilli());
  }

  @Test
  void shouldSendSecretsOnlyToTheOriginOfTheUrl() throws Exception {
    RawServers.Behaviour recording = answering(request -> requests.add(request) ? OK : "");
    int other = servers.plain(recording);
    int port =
        servers.plain(socket -> {
          String request = RawServers.readHead(socket);
          requests.add(request);
          String to =
              switch (request.split(" ", -1)[1]) {
                case "/path" -> "/end";
                case "/host" -> "//www.shop.test:" + socket.getLocalPort() + "/end";
                case "/port" -> "//shop.test:" + other + "/end";
                default -> "";
              };
          RawServers.write(socket, to.isEmpty() ? OK : status(302, "Location: " + to));
        });

    for (String change : List.of("path", "host", "port")) {
      requests.clear();
      String url = "http://shop.test:" + port + "/" + change;
      assertThat(call(url, "secrets", "user=ada:hush\nX-Key: hush\nCookie: a=hush"))
          .isEqualTo(PASSED);
      assertThat(requests.get(0))
          .contains("Authorization: Basic YWRhOmh1c2g=", "X-Key: hush", "Cookie: a=hush");
      assertThat(requests.get(1).matches("(?s).*(hush|Basic).*"))
          .as(change)
          .isEqualTo(change.equals("path"));
    }
  }

  @Test
  void shouldCallOnlyTheListedNetworks() throws Exception {
    Url proxy = Url.parse("http://127.0.0.1:" + servers.tunnelling(requests::add));
    Outbound.of(vertx).configure(new OutboundSettings(proxy, proxy, List.of("shop.test"), ""));
    var only = List.of(new IpSubnetFilterRule("127.0.0.1/32", IpFilterRuleType.ACCEPT));
    calls =
        new ProbeExecutor(vertx, new ProbeAllowList(true, only), this::lookUp, AddressScope::of);

    assertThat(call(site(status(200, "Server: x")))).isEqualTo(ProbeResult.PASSED);
    for (String host : List.of("moved.test", "127.0.0.2", "[::1]")) {
      String url = site(status(302, "Location: http://" + host + "/"));
      assertThat(call(url).cause()).startsWith(ProbeAllowList.OUTSIDE);
      assertThat(call(url, "proxy", "true").cause()).startsWith(ProbeAllowList.OUTSIDE);
    }
    isNameServerBroken = true;
    assertThat(call("http://inner.test/", "proxy", "true").cause())
        .contains(ProbeAllowList.OUTSIDE);
    assertThat(requests).isEmpty();
  }

  @Test
  void shouldRefuseForbiddenAddressesAtEveryHop() throws Exception {
    Url proxy = Url.parse("http://127.0.0.1:" + servers.tunnelling(requests::add));
    Outbound.of(vertx).configure(new OutboundSettings(proxy, proxy, List.of("shop.test"), ""));

    assertThat(call("tcp://moved.test:80").cause()).isEqualTo(LinkLocal.REFUSAL);
    for (String host : List.of("moved.test", "169.254.169.254", "[::ffff:a9fe:a9fe]")) {
      String url = site(status(302, "Location: http://" + host + "/"));
      assertThat(call(url).cause()).startsWith(LinkLocal.REFUSAL);
      assertThat(call(url, "proxy", "true").cause()).startsWith(LinkLocal.REFUSAL);
    }
    assertThat(requests).isEmpty();
  }

  @Test
  void shouldUseTheProxyAndSayWhenItIsAtFault() throws Exception {
    Authority authority = authority();
    int port = servers.tls(authority.keys("site", "middle"), as -> {}, answering(request -> OK));
    String secure = "https://shop.test:" + port;

    useProxy(servers.tunnelling(requests::add), authority);
    assertThat(call(secure, "proxy", "true", "secrets", "X-Key: hush")).isEqualTo(PASSED);
    isNameServerBroken = true;
    assertThat(call("http://far.test/a?b", "proxy", "true")).isEqualTo(PASSED);
    assertThat(requests).allMatch(head -> head.contains("Basic dTpw") && !head.contains("hush"));
    assertThat(requests)
        .map(head -> head.replaceFirst("(?s) HTTP/.*", ""))
        .containsExactly("CONNECT shop.test:" + port, "GET http://far.test/a?b");

    useProxy(servers.plain(answering(request -> status(407))), authority);
    assertThat(call(secure, "proxy", "true"))
        .isEqualTo(new ProbeResult(Outcome.NO_ANSWER, "the proxy answered 407"));
    useProxy(1, authority);
    assertThat(call(secure, "proxy", "true"))
        .isEqualTo(
            new ProbeResult(Outcome.NO_ANSWER, "cannot reach the proxy: connection refused"));
  }

  private void useProxy(int port, Authority authority) throws Exception {
    Url proxy = Url.parseWithUser("http://u:p@127.0.0.1:" + port);
    Outbound.of(vertx)
        .configure(new OutboundSettings(proxy, proxy, List.of(), authority.trust().toString()));
  }

  @Test
  void shouldRequireTheGivenStatusAndText() throws Exception {
    String chunks = "Transfer-Encoding: chunked\r\n\r\n3\r\nWel\r\n4\r\ncome\r\n0\r\n\r\n";
    String moved = site(status(302, "Location: /"));

    assertThat(call(moved, "status", "302")).isEqualTo(PASSED);
    assertThat(call(site(status(204)), "status", "200").cause())
        .isEqualTo("answered 204 instead of 200");
    assertThat(call(site("HTTP/1.1 200 OK\r\n" + chunks), "text", "Welcome")).isEqualTo(PASSED);
    assertThat(call(site(Zoo.encoded("gzip", Zoo.compressed("gzip", 99))), "text", "comeWel"))
        .isEqualTo(PASSED);
    assertThat(call(site(OK), "text", "Checkout").cause())
        .isEqualTo("the answer lacks the required text");
  }
}
