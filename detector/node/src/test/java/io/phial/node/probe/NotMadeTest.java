package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.node.Program;
import io.phial.node.config.Expectation;
import io.phial.node.outbound.AddressScope;
import io.phial.node.outbound.ProbeAllowList;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes calls in a network of its own, whose routes come and go. */
@Timeout(120)
class NotMadeTest {
  private static volatile boolean isNameServerBroken;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldBlameItselfOnlyWithLocalEvidence(boolean isNative) throws Exception {
    Program.need("unshare", "util-linux");
    Program.need("ip", "iproute2");
    assumeTrue(new ProcessBuilder("unshare", "-rn", "true").start().waitFor() == 0);
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String script = "ulimit -n 1024; exec \"$0\" -XX:TieredStopAtLevel=1 \"$@\"";
    var builder =
        new ProcessBuilder(
            "unshare", "-rn", "sh", "-c", script, java, getClass().getName(), "" + isNative);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process child = builder.redirectErrorStream(true).start();

    assertThat(new String(child.getInputStream().readAllBytes(), UTF_8).lines())
        .containsSubsequence(
            "no route: NOT_MADE",
            "own port: PORT_CLOSED",
            "only IPv6: NO_ANSWER",
            "one of two has a route: PORT_CLOSED",
            "broken name: NO_ANSWER",
            "broken name and no route: NOT_MADE",
            "no descriptor: NOT_MADE");
  }

  public static void main(String[] arguments) throws Exception {
    boolean isNative = Boolean.parseBoolean(arguments[0]);
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(isNative));
    var calls =
        new ProbeExecutor(
            vertx, new ProbeAllowList(false, List.of()), NotMadeTest::lookUp, AddressScope::of);
    try {
      ip("link set lo up");
      call(calls, "no route", "10.9.0.1");
      call(calls, "own port", "127.0.0.1");
      ip("address add 10.9.0.1/32 dev lo");
      ip("route add default dev lo");
      call(calls, "only IPv6", "[2001:db8::1]");
      call(calls, "one of two has a route", "shop.test");
      isNameServerBroken = true;
      call(calls, "broken name", "shop.test");
      ip("route del default");
      ip("address del 10.9.0.1/32 dev lo");
      call(calls, "broken name and no route", "shop.test");
      List<DatagramChannel> all = new ArrayList<>();
      try {
        while (true) {
          all.add(DatagramChannel.open());
        }
      } catch (IOException exhausted) {
        call(calls, "no descriptor", "127.0.0.1");
      }
      all.get(0).close();
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }

  private static InetAddress[] lookUp(String name) throws UnknownHostException {
    if (isNameServerBroken) {
      throw new UnknownHostException(name + ": Temporary failure in name resolution");
    }
    return new InetAddress[] {
      InetAddress.getByName("2001:db8::1"), InetAddress.getByName("10.9.0.1")
    };
  }

  private static void call(ProbeExecutor calls, String what, String host) {
    var options = Map.of("url", "http://" + host + ":1", "interval", "1m", "timeout", "1m");
    var result =
        calls.call("", Expectation.of("site", options).probe(), first -> first, end -> {}).await();
    System.out.println(what + ": " + result.outcome());
  }

  private static void ip(String arguments) throws Exception {
    new ProcessBuilder(("ip " + arguments).split(" ", -1)).inheritIO().start().waitFor();
  }
}
