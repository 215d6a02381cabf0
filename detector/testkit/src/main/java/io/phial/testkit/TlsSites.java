package io.phial.testkit;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** Real HTTPS servers on loopback, whose certificates one CA signs. Not thread-safe. */
public final class TlsSites implements AutoCloseable {
  private static final String PASSWORD = "password";

  /**
   * A running server. It answers "Welcome".
   *
   * @param status of its answers; a test may change it
   */
  public record Site(String url, AtomicInteger status) {}

  private final Path dir;
  private final List<HttpsServer> servers = new ArrayList<>();

  /** Creates the CA in a directory. */
  public TlsSites(Path dir) throws IOException, InterruptedException {
    this.dir = dir;
    keytool(
        "-genkeypair -keyalg EC -alias ca -dname CN=ca -ext bc:c -startdate -400d -validity 800");
    keytool("-exportcert -alias ca -rfc -file ca.pem");
  }

  /** Returns the PEM file of the CA. */
  public String caFile() {
    return dir.resolve("ca.pem").toString();
  }

  /**
   * Starts a server at 127.0.0.1.
   *
   * @param address the one that its certificate is for
   * @param daysLeft until that expires, above -90
   */
  public Site start(String address, int daysLeft)
      throws IOException, InterruptedException, GeneralSecurityException {
    String alias = "site" + servers.size();
    keytool(
        "-genkeypair -keyalg EC -signer ca -dname CN=site -startdate -90d -alias "
            + alias
            + " -ext san=ip:"
            + address
            + " -validity "
            + (90 + daysLeft));
    KeyStore keys = KeyStore.getInstance(dir.resolve("sites.p12").toFile(), PASSWORD.toCharArray());
    for (String other : Collections.list(keys.aliases())) {
      if (!other.equals(alias)) {
        keys.deleteEntry(other);
      }
    }
    var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, PASSWORD.toCharArray());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    AtomicInteger status = new AtomicInteger(200);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(status.get(), 0);
            exchange.getResponseBody().write("Welcome".getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    servers.add(server);
    return new Site("https://127.0.0.1:" + server.getAddress().getPort() + "/", status);
  }

  private void keytool(String arguments) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    command.addAll(
        List.of(("-keystore sites.p12 -storepass " + PASSWORD + " " + arguments).split(" ", -1)));
    Process process =
        new ProcessBuilder(command).directory(dir.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(output);
    }
  }

  @Override
  public void close() {
    servers.forEach(server -> server.stop(0));
  }
}
