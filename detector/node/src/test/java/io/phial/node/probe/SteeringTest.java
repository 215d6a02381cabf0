package io.phial.node.probe;

import static io.phial.node.probe.RawServers.OK;
import static io.phial.node.probe.RawServers.answering;
import static io.phial.node.probe.RawServers.status;
import static io.phial.protocol.ProbeResult.PASSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.Expectation;
import io.phial.node.config.OutboundSettings;
import io.phial.node.config.Url;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.AddressScope;
import io.phial.node.outbound.AddressScope.Range;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sites try to steer a probe inwards. Some loopback addresses stand in for the other scopes. */
@Timeout(120)
class SteeringTest {
  private static final Map<String, String> ADDRESSES =
      Map.of(
          "public", "127.0.0.2",
          "private", "127.0.0.3",
          "own-public", "127.0.0.4",
          "own-private", "127.0.0.5",
          "loopback", "127.0.0.1");

  private final Vertx vertx = Vertx.vertx();
  private final RawServers servers = new RawServers();
  private final ProbeExecutor calls =
      new ProbeExecutor(
          vertx, new ProbeAllowList(false, List.of()), SteeringTest::lookUp, SteeringTest::scopeOf);
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private UnaryOperator<List<InetAddress>> pin = UnaryOperator.identity();

  @AfterEach
  void stop() throws Exception {
    servers.close();
    Await.completed(vertx.close());
  }

  /** Each label of a name gives one address, as in {@code public.loopback}. */
  private static InetAddress[] lookUp(String name) throws UnknownHostException {
    List<String> labels = List.of(name.split("\\.", -1));
    if (!ADDRESSES.keySet().containsAll(labels)) {
      throw new UnknownHostException(name);
    }
    return labels.stream()
        .map(ADDRESSES::get)
        .map(InetAddress::ofLiteral)
        .toArray(InetAddress[]::new);
  }

  private static AddressScope scopeOf(InetAddress address) throws SocketException {
    return switch (address.getHostAddress()) {
      case "127.0.0.2" -> new AddressScope(Range.PUBLIC, false);
      case "127.0.0.3" -> new AddressScope(Range.PRIVATE, false);
      case "127.0.0.4" -> new AddressScope(Range.PUBLIC, true);
      case "127.0.0.5" -> new AddressScope(Range.PRIVATE, true);
      default -> AddressScope.of(address);
    };
  }

  private int page(String scope) throws IOException {
    return servers.plain(ADDRESSES.get(scope), answering(head -> requests.add(head) ? OK : ""));
  }

  private String redirecting(String scope, String to) throws IOException {
    String answer = status(302, "Location: " + to);
    return "http://" + scope + ":" + servers.plain(ADDRESSES.get(scope), answering(head -> answer));
  }

  private ProbeResult call(String url) {
    return call(Map.of("url", url, "interval", "1m", "timeout", "1m"));
  }

  private ProbeResult call(Map<String, String> options) {
    return calls.call("", Expectation.of("site", options).probe(), pin, end -> {}).await();
  }

  /** The proxy answers for all sites. The first one redirects. */
  private ProbeResult callThroughProxy(String host, String to) throws IOException {
    int port =
        servers.plain(
            answering(head -> {
              if (head.contains("/first ")) {
                return status(302, "Location: " + to);
              }
              requests.add(head);
              return head.startsWith("CONNECT") ? status(403) : OK;
            }));
    Url proxy = Url.parse("http://127.0.0.1:" + port);
    Outbound.of(vertx).configure(new OutboundSettings(proxy, proxy, List.of(), ""));
    return call(
        Map.of(
            "url",
            "http://" + host + "/first",
            "interval",
            "1m",
            "timeout",
            "1m",
            "proxy",
            "true"));
  }

  @ParameterizedTest
  @CsvSource({
    "public, private, from a public address to a private one",
    "public, loopback, from a public address to loopback",
    "public, own-public, from a public address to the node's own",
    "private, own-private, from a private address to the node's own",
    "private, loopback, from a private address to loopback",
    "own-public, own-private, from a public address to a private one",
    "own-private, loopback, from a private address to loopback"
  })
  void shouldRefuseAStepInwards(String from, String to, String step) throws Exception {
    String address = to + ":" + page(to);
    var refused =
        new ProbeResult(
            Outcome.BAD_ANSWER, "refused a redirect " + step + " (redirected to " + to + ")");

    assertThat(call(redirecting(from, "http://" + address))).isEqualTo(refused);
    assertThat(callThroughProxy(from, "http://" + address)).isEqualTo(refused);
    pin = present -> List.of(InetAddress.ofLiteral(ADDRESSES.get(from)));
    for (String scheme : List.of("http", "https", "tcp", "grpc")) {
      assertThat(call(scheme + "://" + address))
          .isEqualTo(new ProbeResult(Outcome.NO_ANSWER, "refused a DNS change " + step));
    }
    assertThat(callThroughProxy(to, "/next").cause()).isEqualTo("refused a DNS change " + step);
    assertThat(requests).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "public, public",
    "private, public",
    "private, private",
    "own-public, own-public",
    "own-private, private",
    "loopback, own-private",
    "loopback, loopback"
  })
  void shouldFollowAnyOtherStep(String from, String to) throws Exception {
    String url = "http://" + to + ":" + page(to);

    assertThat(call(redirecting(from, url))).isEqualTo(PASSED);
    assertThat(callThroughProxy(from, url)).isEqualTo(PASSED);
    pin = present -> List.of(InetAddress.ofLiteral(ADDRESSES.get(from)));
    assertThat(call(url)).isEqualTo(PASSED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "0.0.0.0", "[::ffff:127.0.0.1]", "[::ffff:7f00:1]", "[::]"})
  void shouldRefuseLoopbackInEverySpelling(String host) throws Exception {
    String url = "http://" + host + ":" + page("loopback");

    assertThat(List.of(call(redirecting("public", url)), callThroughProxy("public", url)))
        .allMatch(
            it -> it.cause().startsWith("refused a redirect from a public address to loopback"));
    assertThat(requests).isEmpty();
  }

  @Test
  void shouldNotReturnInwardsAfterAPublicSite() throws Exception {
    String back = redirecting("public", "http://private:" + page("private"));

    assertThat(call(redirecting("private", back)).cause()).startsWith("refused a redirect");
    assertThat(requests).isEmpty();
  }

  @Test
  void shouldJudgeEachAddressOfAName() throws Exception {
    String url = "http://public.loopback:" + page("loopback");

    assertThat(call(redirecting("public", url)).outcome()).isEqualTo(Outcome.PORT_CLOSED);
    assertThat(callThroughProxy("public", url).cause()).startsWith("refused a redirect");
    String mixed = redirecting("public", url).replace("//public", "//public.loopback");
    assertThat(call(mixed).outcome()).isEqualTo(Outcome.PORT_CLOSED);
    assertThat(requests).isEmpty();
  }

  @Test
  void shouldNeedTlsForAnotherHostThatOnlyTheProxyKnows() throws Exception {
    for (String to :
        List.of(
            "http://wiki.test/", "https://wiki/", "https://a.localhost/", "http://012.0.0.1/")) {
      assertThat(callThroughProxy("far.test", to).cause())
          .startsWith("refused a redirect to a host whose address only the proxy knows");
    }
    assertThat(Stream.of("http://private/", "http://loopback/"))
        .allSatisfy(to ->
            assertThat(callThroughProxy("far.test", to).cause())
                .startsWith("refused a redirect from a public address"));
    assertThat(requests).isEmpty();

    assertThat(callThroughProxy("far.test", "/next")).isEqualTo(PASSED);
    callThroughProxy("far.test", "https://www.far.test/");
    assertThat(requests.getLast()).startsWith("CONNECT www.far.test:443");
  }
}
