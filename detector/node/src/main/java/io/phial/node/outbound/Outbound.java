package io.phial.node.outbound;

import io.netty.channel.ConnectTimeoutException;
import io.netty.util.NetUtil;
import io.phial.common.PrintableText;
import io.phial.common.SavedText;
import io.phial.membership.net.ConnectFailures;
import io.phial.node.config.OutboundSettings;
import io.phial.node.config.StartException;
import io.phial.node.config.Url;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.TrustOptions;
import io.vertx.core.shareddata.Shareable;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * What all calls from a node to other programs share. There is one for each Vert.x. Thread-safe.
 */
public final class Outbound implements Shareable {
  private static final String KEY = Outbound.class.getName();
  private static final int CAUSE_CHARACTERS_MAX = 100;

  private final Vertx vertx;
  private final CachingResolver names;
  private volatile OutboundSettings settings = OutboundSettings.DIRECT;
  private volatile @Nullable TrustManagerFactory caFile;
  private volatile @Nullable TrustOptions trust;
  private @Nullable CompletableFuture<X509TrustManager> trustManager;

  Outbound(Vertx vertx, CachingResolver.Resolver resolver) {
    this.vertx = vertx;
    this.names = new CachingResolver(resolver);
  }

  /** Returns the instance of a Vert.x. It uses no proxy until it is configured. */
  public static Outbound of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, Outbound>getLocalMap(KEY)
        .computeIfAbsent(KEY, key -> new Outbound(vertx, InetAddress::getAllByName));
  }

  /**
   * Takes the settings. Blocks.
   *
   * @throws StartException if the CA file cannot be used
   */
  public void configure(OutboundSettings given) {
    settings = given;
    if (!given.caFile().isEmpty()) {
      TrustManagerFactory loaded = trusting(given.caFile());
      caFile = loaded;
      trust = TrustOptions.wrap(loaded);
    }
  }

  private static TrustManagerFactory trusting(String file) {
    try {
      String text = SavedText.decode(Files.readAllBytes(Path.of(file)));
      InputStream pem = new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
      List<Certificate> all =
          new ArrayList<>(CertificateFactory.getInstance("X.509").generateCertificates(pem));
      if (all.isEmpty()) {
        throw new CertificateException("it holds none");
      }
      TrustManagerFactory factory = trustOfJava();
      Collections.addAll(all, managerOf(factory).getAcceptedIssuers());
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate one : all) {
        store.setCertificateEntry("ca" + store.size(), one);
      }
      factory.init(store);
      return factory;
    } catch (IOException | GeneralSecurityException e) {
      throw new StartException("outbound.ca-file must be a PEM file with certificates: " + e);
    }
  }

  private static TrustManagerFactory trustOfJava() throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    return factory;
  }

  private static X509TrustManager managerOf(TrustManagerFactory factory) {
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  /** Returns the proxy for a URL, or null to call it directly. */
  public @Nullable Url proxyFor(Url url) {
    return settings.proxyFor(url);
  }

  /**
   * Returns the proxy and the certificates for a library that calls a URL with a client of its own.
   */
  public HttpClientOptions optionsFor(Url url, int timeoutMillis) {
    Url proxy = settings.proxyFor(url);
    return new HttpClientOptions()
        .setConnectTimeout(timeoutMillis)
        .setIdleTimeout(timeoutMillis)
        .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
        .setKeepAlive(false)
        .setTrustOptions(trust)
        .setProxyOptions(proxy == null ? null : OutboundHttp.tunnel(proxy, proxy.bareHost()));
  }

  /** Returns the certificates to trust, or null for those of Java. */
  public @Nullable TrustOptions trust() {
    return trust;
  }

  /** Returns what checks certificates. A worker thread loads it when it is first needed. */
  public synchronized CompletableFuture<X509TrustManager> trustManager() {
    if (trustManager == null || trustManager.isCompletedExceptionally()) {
      TrustManagerFactory given = caFile;
      trustManager =
          vertx
              .executeBlocking(() -> managerOf(given == null ? trustOfJava() : given), false)
              .toCompletionStage()
              .toCompletableFuture();
    }
    return trustManager;
  }

  /**
   * Connects to the first address of a host that accepts. A call to a numeric address needs no
   * lookup.
   *
   * @param timeoutMillis that of the whole call, of which the lookup takes a part
   */
  public <T> Future<T> connect(
      String host, long timeoutMillis, Function<InetAddress, Future<T>> attempt) {
    InetAddress numeric = NetUtil.createInetAddressFromIpAddressString(host);
    if (numeric != null) {
      return attempt.apply(numeric);
    }
    return Future.fromCompletionStage(
            names.resolve(host, timeoutMillis), vertx.getOrCreateContext())
        .recover(e -> Future.failedFuture(e instanceof CompletionException ? e.getCause() : e))
        .compose(addresses -> firstOf(addresses, attempt));
  }

  /** The failure of the first address says most, because the others are often IPv6. */
  private static <T> Future<T> firstOf(
      List<InetAddress> addresses, Function<InetAddress, Future<T>> attempt) {
    return attempt
        .apply(addresses.get(0))
        .recover(failure ->
            addresses.size() > 1 && failure instanceof SocketException
                ? firstOf(addresses.subList(1, addresses.size()), attempt)
                    .recover(later -> Future.failedFuture(failure))
                : Future.failedFuture(failure));
  }

  /** Says in a few words why a call has failed. It names no host, because that may be a secret. */
  public static String describe(Throwable failure) {
    if (failure instanceof CachingResolver.NoAnswerException) {
      return "no answer from the name server";
    } else if (failure instanceof UnknownHostException) {
      return "no such host";
    } else if (isTimeout(failure)) {
      return "timed out";
    } else if (ConnectFailures.isRefused(failure)) {
      return "connection refused";
    } else if (failure instanceof SSLException) {
      return describeTls(failure);
    } else if (failure instanceof IllegalArgumentException) {
      // The parser quotes a malformed answer, and that may echo a secret in the request.
      return "the answer is not HTTP";
    }
    // Netty appends the address. The rest may quote what the other side sent.
    String text =
        Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName())
            .replaceFirst(": \\S*/\\S+$", "")
            .replaceFirst("^null$|^connect\\(\\.\\.\\) failed.*?: ", "");
    return text.isEmpty() ? "no route to the host" : PrintableText.line(text, CAUSE_CHARACTERS_MAX);
  }

  /** Returns whether the other side took too long to accept or to answer. */
  public static boolean isTimeout(Throwable failure) {
    return failure instanceof TimeoutException || failure instanceof ConnectTimeoutException;
  }

  private static String describeTls(Throwable failure) {
    String text = "TLS failed; is this a TLS port?";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException) {
        return "the certificate has expired";
      } else if (cause instanceof CertificateNotYetValidException) {
        return "the certificate is not valid yet";
      } else if (cause.getClass() == CertificateException.class) {
        return "the certificate is for another name";
      } else if (cause instanceof CertificateException) {
        text = "the certificate is not trusted; add its CA to outbound.ca-file";
      } else if (String.valueOf(cause.getMessage()).contains("Received fatal alert")) {
        text = "the server refused the TLS handshake";
      }
    }
    return text;
  }
}
