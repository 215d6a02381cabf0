package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.harness.Tool;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.testcontainers.containers.GenericContainer;

/**
 * Runs one node from the chart with all protocols and TLS enabled. Checks that each port responds
 * and that the API listens on loopback for port-forward.
 */
final class EveryPort {
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private EveryPort() {}

  /** Returns the unresponsive ports. */
  static List<String> silent(Path dir) throws Exception {
    Charts charts = new Charts(dir.resolve("charts"));
    String rendered = PodCluster.renderNodes(charts, charts.read("ci/all-protocols-values.yaml"));
    Manifests manifests = Manifests.of(rendered + "\n---\n" + certificateSecret(dir)).withKeys();
    JsonNode spec = manifests.container();
    try (GenericContainer<?> node =
        new Pod(manifests, "phial-0", "127.0.0.1", dir).container(spec)) {
      node.start();
      var networks = node.getContainerInfo().getNetworkSettings().getNetworks();
      String host = networks.values().iterator().next().getIpAddress();
      String ready = "http://" + host + ":" + Manifests.port(spec, "health") + "/readyz";
      PodCluster.await(
          PodCluster.START_LIMIT, ready, () -> PodCluster.get(ready, LIMIT).isPresent());
      List<String> silent = new ArrayList<>();
      for (JsonNode port : spec.path("ports")) {
        String name = Manifests.name(port);
        // Hazelcast's ports do not listen on every address.
        boolean isOpen =
            port.path("protocol").asText().equals("TCP") && !name.matches("hazelcast|bus");
        if (isOpen && !responds(host, Manifests.port(spec, name), name.endsWith("-tls"), dir)) {
          silent.add(name);
        }
      }
      String forwarded = "http://127.0.0.1:" + Manifests.port(spec, "http") + "/v1/whoami";
      if (Engine.onNetworkOf(node, "wget -qO- " + forwarded).isBlank()) {
        silent.add("http on the loopback");
      }
      return silent;
    }
  }

  private static boolean responds(String host, int port, boolean isTls, Path dir)
      throws IOException, InterruptedException {
    if (isTls) {
      String ca = "-CAfile=" + dir.resolve("tls.crt");
      return Engine.succeeds("openssl", "s_client", "-verify_return_error", ca, host + ":" + port);
    }
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), (int) LIMIT.toMillis());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Creates a certificate with cert-manager's default file names and key format (PKCS #1). */
  private static String certificateSecret(Path dir) throws IOException, InterruptedException {
    Path key = dir.resolve("tls.key");
    Path certificate = dir.resolve("tls.crt");
    Tool.run("openssl", "genrsa", "-traditional", "-out=" + key, "2048");
    Tool.run("openssl", "req", "-x509", "-subj=/CN=phial", "-key=" + key, "-out=" + certificate);
    ObjectNode secret = Manifests.JSON.createObjectNode().put("kind", "Secret");
    secret.putObject("metadata").put("name", "phial-certificate");
    secret
        .putObject("data")
        .put("tls.key", Files.readAllBytes(key))
        .put("tls.crt", Files.readAllBytes(certificate));
    return secret.toString();
  }
}
