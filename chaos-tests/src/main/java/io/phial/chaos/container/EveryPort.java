package io.phial.chaos.container;

import io.phial.harness.Tool;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.testcontainers.containers.GenericContainer;

/**
 * Runs one node from the chart with all protocols and TLS enabled. Checks that each port responds
 * and that the API listens on loopback for port-forward.
 */
final class EveryPort {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final int CONNECT_MILLIS = 5000;

  /** Hazelcast's ports, which do not listen on every address. */
  private static final Set<String> INNER = Set.of("hazelcast", "bus");

  private EveryPort() {}

  /** Returns the unresponsive ports, each with a reason. */
  static List<String> silent() throws IOException, InterruptedException {
    Path files = Files.createTempDirectory("phial-ports");
    Map<String, byte[]> certificate = certificate(files);
    Manifests manifests;
    try (Charts charts = new Charts()) {
      Path all = charts.nodes().resolve("ci/all-protocols-values.yaml");
      manifests = charts.pods(charts.nodes(), "phial", "phial", "nodes-values.yaml", all);
    }
    manifests.addSecret("phial-certificate", certificate);
    Map<String, Object> pod = manifests.podOf("StatefulSet");
    Map<String, Object> node = Manifests.list(pod.get("containers")).get(0);
    GenericContainer<?> container =
        new Pod(manifests, pod, node, "phial-0", "127.0.0.1", files).container(create -> {});
    try {
      container.start();
      String host =
          container.getContainerInfo().getNetworkSettings().getNetworks().values().stream()
              .map(network -> String.valueOf(network.getIpAddress()))
              .findFirst()
              .orElseThrow();
      String ready = "http://" + host + ":" + Manifests.port(node, "health") + "/readyz";
      Ask.until(START_LIMIT, "ready", () -> Ask.status(ready, Duration.ofSeconds(5)) == 200);
      List<String> silent = new ArrayList<>();
      for (Map<String, Object> port : Manifests.list(node.get("ports"))) {
        ask(host, port, certificate.get("tls.crt"), silent);
      }
      String forwarded = "http://127.0.0.1:" + Manifests.port(node, "http") + "/v1/whoami";
      if (Hurt.net(container.getContainerId(), "wget -q -O - " + forwarded).isEmpty()) {
        silent.add("http on the loopback");
      }
      return silent;
    } finally {
      container.stop();
      Charts.remove(files);
    }
  }

  private static void ask(
      String host, Map<String, Object> port, byte[] certificate, List<String> silent) {
    if (!"TCP".equals(port.get("protocol")) || INNER.contains(String.valueOf(port.get("name")))) {
      return;
    }
    int number = Integer.parseInt(String.valueOf(port.get("containerPort")));
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, number), CONNECT_MILLIS);
      socket.setSoTimeout(CONNECT_MILLIS);
      if (String.valueOf(port.get("name")).endsWith("-tls")) {
        SSLContext trust = trust(certificate);
        try (SSLSocket inside =
            (SSLSocket) trust.getSocketFactory().createSocket(socket, host, number, true)) {
          inside.startHandshake();
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      silent.add(port.get("name") + ": " + e);
    }
  }

  private static SSLContext trust(byte[] certificate) throws IOException, GeneralSecurityException {
    KeyStore known = KeyStore.getInstance(KeyStore.getDefaultType());
    known.load(null, null);
    known.setCertificateEntry(
        "node",
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(certificate)));
    TrustManagerFactory managers =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    managers.init(known);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, managers.getTrustManagers(), null);
    return context;
  }

  /** Creates a certificate with cert-manager's default file names and key format (PKCS #1). */
  private static Map<String, byte[]> certificate(Path dir)
      throws IOException, InterruptedException {
    String key = Tool.run("openssl", "genrsa", "-traditional", "2048");
    Path file = Files.writeString(dir.resolve("key.pem"), key);
    String cert =
        Tool.run(
            "openssl",
            "req",
            "-x509",
            "-new",
            "-key",
            file.toString(),
            "-days",
            "2",
            "-subj",
            "/CN=phial");
    Files.delete(file);
    return Map.of(
        "tls.key", key.getBytes(StandardCharsets.US_ASCII),
        "tls.crt", cert.getBytes(StandardCharsets.US_ASCII));
  }
}
