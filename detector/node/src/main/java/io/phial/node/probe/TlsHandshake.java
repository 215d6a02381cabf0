package io.phial.node.probe;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.StandardConstants;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** One full TLS handshake. It has a context of its own, so there is no session to resume. */
final class TlsHandshake extends ChannelInboundHandlerAdapter {
  private static final int DNS_NAME = 2;

  private final X509TrustManager trust;
  private final String host;
  private final LongConsumer onCertificate;
  private final Promise<Void> done = Promise.promise();

  /**
   * Prepares it.
   *
   * @param onCertificate gets the earliest expiry in the verified chain, in Unix milliseconds
   */
  TlsHandshake(X509TrustManager trust, String host, LongConsumer onCertificate) {
    this.trust = trust;
    this.host = host.replaceFirst("\\.$", "");
    this.onCertificate = onCertificate;
  }

  /** Secures a channel, and returns whether the server has chosen HTTP/2. */
  Future<Boolean> run(Channel channel) {
    SSLEngine engine = engine();
    var tls = new SslHandler(engine);
    tls.setHandshakeTimeoutMillis(0);
    tls.handshakeFuture()
        .addListener(end -> {
          if (end.isSuccess()) {
            channel.pipeline().remove(this);
            done.tryComplete();
          } else {
            done.tryFail(end.cause());
          }
        });
    channel.pipeline().addLast(tls, this);
    return done.future()
        .compose(secured -> check(engine))
        .map(checked -> "h2".equals(engine.getApplicationProtocol()));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    done.tryFail(cause);
  }

  private SSLEngine engine() {
    SSLEngine engine;
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {trust}, null);
      engine = context.createSSLEngine(host, -1);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has TLS", e);
    }
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
    parameters.setEndpointIdentificationAlgorithm(isJavaName() ? "HTTPS" : null);
    if (NetUtil.createByteArrayFromIpAddressString(host) == null) {
      // By itself, Java sends no name that has an underscore or lacks a dot.
      byte[] name = host.getBytes(StandardCharsets.US_ASCII);
      parameters.setServerNames(
          List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, name) {}));
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** Java matches no certificate to a name with an underscore. */
  private boolean isJavaName() {
    return !host.contains("_");
  }

  private Future<Void> check(SSLEngine engine) {
    try {
      Certificate[] sent = engine.getSession().getPeerCertificates();
      List<X509Certificate> chain = Arrays.stream(sent).map(X509Certificate.class::cast).toList();
      if (!isJavaName() && !hasName(chain.get(0).getSubjectAlternativeNames())) {
        return ProbeFailure.failWithBadAnswer("the certificate is for another name");
      }
      long endMillis = endMillis(chain, List.of(trust.getAcceptedIssuers()));
      onCertificate.accept(endMillis);
      // Java does not check the dates of a certificate that is itself trusted.
      return System.currentTimeMillis() > endMillis
          ? ProbeFailure.failWithBadAnswer("the certificate has expired")
          : Future.succeededFuture();
    } catch (GeneralSecurityException | SSLPeerUnverifiedException e) {
      return ProbeFailure.failWithBadAnswer("the certificate cannot be read");
    }
  }

  private boolean hasName(@Nullable Collection<List<?>> names) {
    String wildcard = host.replaceFirst("^[^.]+(?=\\..+\\.)", "*");
    return names != null
        && names.stream()
            .filter(name -> name.get(0).equals(DNS_NAME))
            .map(name -> name.get(1).toString())
            .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard));
  }

  /**
   * Returns when the last chain from the server's certificate to a trusted one breaks. Java keeps
   * the chain that it has verified to itself, so this adds the issuer that lasts longest until it
   * meets a trusted one. A certificate that the server sends without need does not count.
   */
  private static long endMillis(List<X509Certificate> sent, List<X509Certificate> trusted) {
    List<X509Certificate> unused = new ArrayList<>(trusted);
    unused.addAll(sent.subList(1, sent.size()));
    List<X509Certificate> issuers = new ArrayList<>(sent.subList(0, 1));
    long endMillis = Long.MAX_VALUE;
    while (!issuers.isEmpty()) {
      issuers.sort(Comparator.comparing(X509Certificate::getNotAfter).reversed());
      X509Certificate next = issuers.remove(0);
      endMillis = Math.min(endMillis, next.getNotAfter().toInstant().toEpochMilli());
      if (trusted.contains(next)) {
        break;
      }
      unused.removeIf(one -> hasSigned(one, next) && issuers.add(one));
    }
    return endMillis;
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate subject) {
    if (!issuer.getSubjectX500Principal().equals(subject.getIssuerX500Principal())) {
      return false;
    }
    try {
      subject.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
