package io.phial.spring;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.client.NoAnswerException;
import io.phial.client.access.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.server.Ssl;
import org.springframework.core.env.Environment;

/**
 * Passes while Spring's liveness holds and the application's web server answers. The SDK calls it
 * once a second. It counts calls instead of time, so a pause of the JVM does not use up the limit.
 */
final class LivenessCheck implements Callable<Boolean> {
  private final Environment environment;
  private final @Nullable ApplicationAvailability states;
  private final int port;
  private final long busySecondsMax;
  private final String request;
  private final @Nullable SSLContext tls;
  private CompletableFuture<Boolean> answered = CompletableFuture.completedFuture(true);
  private final AtomicBoolean mayWarn;
  private long busySeconds;

  LivenessCheck(
      Environment environment,
      @Nullable ApplicationAvailability states,
      PhialProperties properties,
      boolean isReactive)
      throws GeneralSecurityException {
    this.environment = environment;
    this.states = states;
    int local = environment.getProperty("local.server.port", Integer.class, 0);
    port = isListening(environment, local) ? local : 0;
    if (port < local) {
      Reporter.LOG.warn("Phial will miss blocked threads: cannot connect to own port " + local);
    }
    busySecondsMax = Math.max(1, properties.busyLimit().toSeconds());
    // Tomcat answers OPTIONS * on a request thread, but before filters, sessions and metrics.
    // WebFlux would pass that on, but rejects an invalid path on its event loop.
    String unseen = isReactive ? "OPTIONS /%" : "OPTIONS *";
    String line = properties.checkPath() == null ? unseen : "GET " + properties.checkPath();
    request =
        line + " HTTP/1.1\r\nHost: localhost\r\nUser-Agent: phial\r\nConnection: close\r\n\r\n";
    mayWarn = new AtomicBoolean(properties.checkPath() != null);
    // Boot 4 has this class only in web applications.
    Ssl ssl = port > 0 ? Binder.get(environment).bind("server.ssl", Ssl.class).orElse(null) : null;
    tls = ssl != null && ssl.isEnabled() ? SSLContext.getInstance("TLS") : null;
    if (tls != null) {
      tls.init(null, new TrustManager[] {new AnyCertificate()}, null);
    }
  }

  @Override
  public Boolean call() throws TimeoutException {
    if (states != null && states.getState(LivenessState.class) == LivenessState.BROKEN) {
      throw new IllegalStateException("liveness is BROKEN");
    }
    boolean isDone = answered.isDone();
    busySeconds = isDone && answered.join() ? 0 : busySeconds + 1;
    if (isDone && port > 0) {
      answered =
          CompletableFuture.supplyAsync(
                  this::ask, work -> DaemonThreads.start("phial-spring", work))
              .exceptionally(e -> false);
    }
    if (busySeconds >= busySecondsMax) {
      throw new NoAnswerException(
          "web server did not answer within " + busySecondsMax + "s",
          Duration.ofSeconds(busySeconds));
    }
    return true;
  }

  /** Has no read timeout, so that requests do not pile up in a blocked server. */
  private boolean ask() {
    try (Socket plain = connect(environment, port)) {
      try (Socket socket =
          tls == null
              ? plain
              : tls.getSocketFactory().createSocket(plain, "localhost", port, true)) {
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        String answer = new String(socket.getInputStream().readNBytes(65_536), US_ASCII);
        if (answer.matches("(?s)\\S+ [34].*") && mayWarn.getAndSet(false)) {
          Reporter.LOG.warn("Phial may miss blocked threads: phial.check-path gives 3xx or 4xx");
        }
        return true;
      } catch (IOException e) {
        // A server that rejects us, for lack of a client certificate for example, is working.
        return true;
      }
    } catch (IOException e) {
      return false;
    }
  }

  static boolean isListening(Environment environment, int port) {
    try (Socket socket = port > 0 ? connect(environment, port) : null) {
      return socket != null;
    } catch (IOException e) {
      return false;
    }
  }

  private static Socket connect(Environment environment, int port) throws IOException {
    InetAddress bound = InetAddress.getAllByName(environment.getProperty("server.address"))[0];
    InetAddress address = bound.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound;
    Socket socket = new Socket(Proxy.NO_PROXY);
    try {
      socket.connect(new InetSocketAddress(address, port), 1000);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** The peer is this process, the request holds no secret, and the answer is discarded. */
  private static final class AnyCertificate implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
