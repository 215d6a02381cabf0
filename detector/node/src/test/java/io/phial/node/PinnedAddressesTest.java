package io.phial.node;

import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.cli.Main;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node in a process of its own reads its names from a file. The setting {@code probe.networks}
 * keeps it from calling the public address.
 */
@Timeout(180)
class PinnedAddressesTest {
  private static final String REFUSAL = "refused a DNS change from a public address to loopback";

  private final int httpPort = freePort();

  @TempDir private Path dir;

  @Test
  void shouldRefuseANameThatMovesInwardsUntilItsProbeIsAddedAnew() throws Exception {
    var calls = new AtomicInteger();
    HttpServer page =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    page.createContext(
        "/",
        exchange -> {
          calls.incrementAndGet();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    page.start();
    String url = "http://shop.test:" + page.getAddress().getPort() + "/";
    String[] expect = {"expect", "shop", "--url", url, "--every", "1h"};
    Files.writeString(dir.resolve("hosts"), "203.0.113.5 shop.test\n");
    try {
      try (Program node = startNode(url)) {
        until("the probe", () -> phial(expect).contains("not in probe.networks"));
        until("a call of each probe", () -> failedCalls() >= 2);
        node.signal("TERM");
        node.exit();
      }
      Files.writeString(dir.resolve("hosts"), "127.0.0.1 shop.test\n");

      try (Program _ = startNode(url)) {
        until("the start", () -> phial("expect").contains("listed"));
        until("a call of each probe", () -> failedCalls() >= 2 || calls.get() > 0);
        assertThat(phial(expect)).contains(REFUSAL);
        assertThat(calls).hasValue(0);

        phial("forget", "shop");
        assertThat(phial(expect)).contains("The first call passed");
      }
    } finally {
      page.stop(0);
    }
  }

  private Program startNode(String url) throws Exception {
    return Program.start(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Djdk.net.hosts.file=" + dir.resolve("hosts"),
            "--enable-native-access=ALL-UNNAMED",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "node",
            "--id=n1",
            "--node-data-dir=" + dir.resolve("data"),
            "--probe-networks=127.0.0.0/8",
            "--probe-targets=listed " + url + " interval=1h failures=1",
            "--gossip-port=" + freePort(),
            "--udp-port=0",
            "--tcp-port=0",
            "--http-port=" + httpPort));
  }

  private double failedCalls() throws Exception {
    URI metrics = URI.create("http://127.0.0.1:" + httpPort + "/metrics");
    try (InputStream text = metrics.toURL().openStream()) {
      return new String(text.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("phial_probes_total{outcome=\"failed\""))
          .mapToDouble(line -> Double.parseDouble(line.replaceFirst(".* ", "")))
          .sum();
    }
  }

  private String phial(String... arguments) {
    var line = new CommandLineFixture();
    line.run(Map.of("PHIAL_NODE", "http://127.0.0.1:" + httpPort), arguments);
    return line.output() + line.errors();
  }
}
