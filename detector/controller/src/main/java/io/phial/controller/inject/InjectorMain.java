package io.phial.controller.inject;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/** Runs the injector. The chart's {@code inject.yaml} gives it its arguments. */
public final class InjectorMain {
  private static final Logger LOG = LoggerFactory.getLogger(InjectorMain.class);
  private static final int PORT = 9443;
  private static final long REST_MILLIS = 2_000;

  /** An idle connection outlasts the API server's 90 s, so that no review meets a closing one. */
  private static final Map<String, String> SERVER_SETTINGS =
      Map.of(
          "jdk.httpserver.maxConnections", "256",
          "sun.net.httpserver.maxReqTime", "5",
          "sun.net.httpserver.maxRspTime", "10",
          "sun.net.httpserver.idleInterval", "300",
          "sun.net.httpserver.nodelay", "true");

  /** The first review loads many classes, which must not count against a real pod's timeout. */
  private static final String WARM_UP =
      """
      {"request": {"object": {"metadata": {"annotations": {"phial.io/eject": "true"}},
        "spec": {"containers": [{"readinessProbe": {"tcpSocket": {"port": 1}}}]}}}}
      """;

  private final InjectorApi api;
  private final String webhook;
  private final String caPath;
  private final String servicePath;
  private volatile NodesContact nodes = new NodesContact("", "");
  private volatile boolean isReady;
  private String logged = "starting";

  private InjectorMain(InjectorApi api, String webhook, String namespace, String release) {
    this.api = api;
    this.webhook = webhook;
    this.caPath = "/api/v1/namespaces/" + namespace + "/configmaps/" + release + "-ca";
    this.servicePath = "/api/v1/namespaces/" + namespace + "/services/" + release + "-agents";
  }

  /**
   * Runs until the process is stopped, or its certificate is replaced.
   *
   * @param args the directory of the TLS Secret, the name of the MutatingWebhookConfiguration, the
   *     namespace and the full name of the release, and the file of the {@link SidecarTemplate}
   */
  public static void main(String[] args)
      throws IOException, GeneralSecurityException, InterruptedException {
    SERVER_SETTINGS.forEach(System::setProperty);
    var template = SidecarTemplate.parse(Files.readString(Path.of(args[4])));
    new InjectorMain(InjectorApi.inPod(), args[1], args[2], args[3])
        .run(Path.of(args[0]), template);
    System.exit(0);
  }

  private void run(Path secret, SidecarTemplate template)
      throws IOException, GeneralSecurityException, InterruptedException {
    String ownCa = Files.readString(secret.resolve("ca.crt"));
    var tls =
        WebhookServer.tls(
            Files.readString(secret.resolve("tls.crt")),
            Files.readString(secret.resolve("tls.key")));
    var admission = new PodAdmission(template, api, () -> nodes);
    var _ = admission.answer(JsonMapper.shared().readTree(WARM_UP));
    try (var server =
        new WebhookServer(new InetSocketAddress(PORT), tls, admission, () -> isReady)) {
      server.start();
      while (Files.readString(secret.resolve("ca.crt")).equals(ownCa)) {
        refresh(ownCa);
        Thread.sleep(REST_MILLIS);
      }
    }
    LOG.info("stopping, to start again with the new certificate");
  }

  private void refresh(String ownCa) {
    String state = "adding sidecars to new pods";
    try {
      // A mounted ConfigMap would hand out the old CA for a minute after a change.
      nodes =
          new NodesContact(
              api.get(caPath).at("/data/ca.crt").asString(""),
              api.get(servicePath).at("/spec/clusterIP").asString(""));
      api.publish(webhook, ownCa);
      isReady = true;
    } catch (IOException e) {
      state = String.valueOf(e.getMessage());
    }
    if (!state.equals(logged)) {
      logged = state;
      LOG.info("{}", state);
    }
  }
}
