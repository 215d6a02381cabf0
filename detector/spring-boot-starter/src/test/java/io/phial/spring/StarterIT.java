package io.phial.spring;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.client.watch.PhialWatcher;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Plays the starter's table in docs/what-phial-notices.md with real applications and a real node.
 */
@Execution(ExecutionMode.CONCURRENT)
class StarterIT {
  static final List<String> BOOTS = List.of("3.5.16", "4.2.1");
  private static final String BIN = System.getProperty("java.home") + "/bin/";
  private static final String SOURCES = "src/test/application/";
  private static final List<Process> PROCESSES = new CopyOnWriteArrayList<>();
  private static HttpClient browser;
  private static Path dir;
  private static String nodes;
  private static String api;
  private static PhialWatcher watcher;

  @BeforeAll
  static void startNodeAndBuildApplications() throws Exception {
    dir = Files.createTempDirectory(Path.of("target"), "starter");
    int beats = freePort();
    int http = freePort();
    nodes = "--phial.nodes=127.0.0.1:" + beats;
    api = "127.0.0.1:" + http;
    Program node =
        start(
            "node",
            "../../bin/phial",
            "node",
            "--id=n1",
            "--tcp-port=off",
            "--udp-port=" + beats,
            "--http-port=" + http,
            "--gossip-port=" + freePort(),
            "--hazelcast-bus-port=0",
            "--hazelcast-port=" + freePort());
    for (String boot : BOOTS) {
      start(
              "mvn" + boot,
              "mvn",
              "-B",
              "-q",
              "-f",
              SOURCES + "pom.xml",
              "-Dboot=" + boot,
              "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
              "-Dmdep.outputFile=" + dir.resolve(boot).toAbsolutePath())
          .succeed();
    }
    start(
            "javac",
            BIN + "javac",
            "-proc:none",
            "-d",
            dir.toString(),
            "-cp",
            classPath(BOOTS.get(0)),
            SOURCES + "Shop.java",
            SOURCES + "Worker.java")
        .succeed();
    String keytool =
        "keytool -genkeypair -keyalg EC -dname CN=shop -ext san=ip:127.0.0.1 -storepass secret";
    start("keytool", "sh", "-c", BIN + keytool + " -keystore " + dir + "/shop.p12").succeed();
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(KeyStore.getInstance(dir.resolve("shop.p12").toFile(), "secret".toCharArray()));
    var tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    browser = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
    node.awaitLog("node ready");
    watcher = PhialWatcher.builder().ageMax(Duration.ofMillis(200)).connect(List.of(api));
  }

  @AfterAll
  static void stopAll() {
    PROCESSES.forEach(Process::destroyForcibly);
    if (watcher != null) {
      watcher.close();
    }
  }

  @ParameterizedTest
  @FieldSource("BOOTS")
  void shouldNoticeBlockedThreadsAndLeaveBeforeTheDrain(String boot) throws Exception {
    Program shop =
        shop(
            boot,
            "servlet",
            "--server.tomcat.threads.max=1",
            "--server.tomcat.threads.min-spare=1",
            "--management.server.port=0",
            "--server.servlet.context-path=/shop",
            "--server.ssl.key-store=" + dir + "/shop.p12",
            "--server.ssl.key-store-password=secret",
            "--spring.lifecycle.timeout-per-shutdown-phase=5m");
    shop.awaitVerdict("ALIVE");
    Path release = dir.resolve("release" + boot);
    var blocked = shop.get("/block?until=" + release);
    shop.awaitVerdict("DEAD");
    shop.awaitLog("web server did not answer");
    Files.createFile(release);
    assertThat(blocked.get()).isEqualTo("done");
    shop.awaitVerdict("ALIVE");
    assertThat(shop.get("/meters").get()).contains("phial.client.beats").doesNotContain("OPTIONS");

    Path drain = dir.resolve("drain" + boot);
    var draining = shop.get("/block?until=" + drain);
    shop.awaitLog("blocked until .*drain");
    shop.signal("TERM");
    shop.awaitVerdict("LEFT");
    Files.createFile(drain);
    assertThat(draining.get()).isEqualTo("done");
  }

  @ParameterizedTest
  @FieldSource("BOOTS")
  void shouldPublishAFailedStartAndNoticeAHangOnWebFlux(String boot) throws Exception {
    String port = "--server.port=" + freePort();
    Program shop =
        shop(
            boot,
            "flux",
            port,
            "--spring.main.web-application-type=reactive",
            "--phial.watch=flux" + boot + "/",
            "--phial.watch-nodes=" + api);
    shop.awaitVerdict("ALIVE");
    await("meters", "phial.watcher.connected", () -> shop.get("/meters").get());
    shop(boot, "flux", port, "--spring.config.import=file:missing.properties");
    shop.awaitLog("event DEAD .*-duplicate");
    shop.awaitVerdict("duplicate.*DEAD.*ConfigDataResourceNotFound");
    assertThat(shop.get("/meters").get()).doesNotContain("OPTIONS");
    assertThat(Files.readString(shop.log)).doesNotContain("Exception");
    shop.signal("STOP");
    shop.awaitVerdict("DEAD.*silent");
    shop.signal("KILL");
  }

  @ParameterizedTest
  @FieldSource("BOOTS")
  void shouldNoticeTheFailuresOfWorkers(String boot) throws Exception {
    Program killed = application(boot, "killed", "worker.Worker", List.of(nodes));
    killed.awaitVerdict("ALIVE");
    killed.signal("KILL");
    killed.awaitVerdict("DEAD.*silent");

    Program broken =
        application(boot, "broken", "worker.Worker", List.of(nodes, "--phial.failures=2"));
    broken.awaitVerdict("ALIVE");
    broken.process.getOutputStream().write(0);
    broken.process.getOutputStream().flush();
    broken.awaitVerdict("DEAD.*failed its last \\d+ checks");
    broken.awaitLog("failure: failed its last 2 checks: .*liveness is BROKEN");

    application(boot, "exits", "worker.Worker", List.of(nodes, "--exit=true"))
        .awaitVerdict("DEAD.*exit code 3");

    application(boot, "plain", "worker.Worker", List.of(nodes, "--plain-exit=7"))
        .awaitVerdict("DEAD.*System.exit\\(7\\)");
    Program done =
        application(boot, "done", "worker.Worker", List.of(nodes, "--exit-on-input=true"));
    done.awaitVerdict("ALIVE");
    done.process.getOutputStream().write(0);
    done.process.getOutputStream().flush();
    done.awaitVerdict("LEFT");
    application(boot, "virtual", "worker.Worker", List.of(nodes, "--virtual-exit=true"))
        .awaitVerdict("DEAD.*System.exit");

    Program throwing =
        application(boot, "throws", "worker.Worker", List.of(nodes, "--returns=true"));
    throwing.awaitVerdict("ALIVE");
    throwing.process.getOutputStream().close();
    throwing.awaitVerdict("DEAD.*after run");

    Program late = application(boot, "late", "worker.Worker", List.of(nodes));
    late.awaitVerdict("ALIVE");
    late.process.getOutputStream().close();
    late.awaitVerdict("DEAD.*ApplicationReadyEvent");
  }

  @ParameterizedTest
  @FieldSource("BOOTS")
  void shouldWarnAndNotWaitWhenPhialIsAway(String boot) throws Exception {
    try (var hole = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      Program away =
          application(
              boot,
              "away",
              "worker.Worker",
              List.of("--phial.nodes=127.0.0.1:" + hole.getLocalPort()));
      away.awaitLog("No contact with Phial at phial.nodes");
      away.signal("TERM");
      away.awaitLog("not waiting for it");
      assertThat(away.process.waitFor()).isEqualTo(143);
    }
  }

  private record Program(String name, Process process, Path log) {
    String awaitLog(String pattern) throws Exception {
      return await(name, pattern, () -> Files.readString(log));
    }

    void awaitVerdict(String pattern) throws Exception {
      await(
          name,
          pattern,
          () ->
              watcher
                  .group(name + "/")
                  .thenApply(group ->
                      String.join(
                          "\n",
                          group.clients().stream()
                              .map(c -> c.id() + " " + c.verdict() + " " + c.reason())
                              .toList()))
                  .exceptionally(Throwable::toString)
                  .get());
    }

    void succeed() throws Exception {
      assertThat(process.waitFor()).as(Files.readString(log)).isZero();
    }

    void signal(String signal) throws Exception {
      start("kill", "sh", "-c", "kill -" + signal + " " + process.pid()).succeed();
    }

    CompletableFuture<String> get(String path) throws Exception {
      String host = "127.0.0.1:" + awaitLog("(?<=port=)\\d+(?=;)");
      String base = name.startsWith("servlet") ? "https://" + host + "/shop" : "http://" + host;
      URI uri = URI.create(base + path);
      // user:test
      var request =
          HttpRequest.newBuilder(uri).header("Authorization", "Basic dXNlcjp0ZXN0").build();
      return browser
          .sendAsync(request, HttpResponse.BodyHandlers.ofString())
          .thenApply(HttpResponse::body);
    }
  }

  private static String await(String name, String pattern, Callable<String> source)
      throws Exception {
    for (long begun = System.nanoTime(); ; Thread.sleep(200)) {
      String text = source.call();
      var matcher = Pattern.compile(pattern).matcher(text);
      Duration waited = Duration.ofNanos(System.nanoTime() - begun);
      if (matcher.find()) {
        System.out.println(name + ": " + matcher.group() + " after " + waited.toMillis() + " ms");
        return matcher.group();
      }
      assertThat(waited)
          .as("%s lacks %s: %s; logs in %s", name, pattern, text, dir)
          .isLessThan(Duration.ofMinutes(4));
    }
  }

  private static Program shop(String boot, String name, String... properties) throws IOException {
    var all = new ArrayList<>(List.of(properties));
    all.addAll(
        List.of(nodes, "--server.address=127.0.0.1", "--spring.security.user.password=test"));
    return application(boot, name, "shop.Shop", all);
  }

  private static Program application(String boot, String name, String main, List<String> properties)
      throws IOException {
    String path = classPath(boot);
    if (!name.equals("servlet")) {
      path = path.replaceAll(":[^:]*(tomcat|security|webmvc)[^:/]*\\.jar", "");
    }
    if (main.equals("worker.Worker")) {
      path =
          path.replaceAll(":[^:]*(micrometer-core|web|actuator|metrics|reactor)[^:/]*\\.jar", "");
    }
    var command =
        new ArrayList<>(
            List.of(
                BIN + "java",
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dserver.port=0",
                "-cp",
                path,
                main,
                "--spring.application.name=" + name + boot));
    command.addAll(properties);
    return start(name + boot, command.toArray(String[]::new));
  }

  private static String classPath(String boot) throws IOException {
    return dir
        + ":target/classes:../client/target/classes:../protocol/target/classes:../phi/target/classes:../common/target/classes:"
        + Files.readString(dir.resolve(boot));
  }

  private static Program start(String name, String... command) throws IOException {
    Path log = Files.createTempFile(dir, name + "-", ".log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    PROCESSES.add(process);
    return new Program(name, process, log);
  }
}
