package io.phial.node.sockets;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.config.ClientProtocolSettings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate and key for this node's TLS ports. The files are reloaded periodically, and a
 * renewed certificate applies to new connections only. Invalid files are ignored. Thread-safe.
 */
final class TlsFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
  static final long FILE_BYTES_MAX = 1 << 20;

  private final Vertx vertx;
  private final ClientProtocolSettings.Sockets config;
  private final List<Function<ServerSSLOptions, Future<Boolean>>> servers =
      new CopyOnWriteArrayList<>();
  private final Reloader reloader;

  // Only reloads access this field, and reloads never overlap.
  private Contents used = new Contents(Buffer.buffer(), Buffer.buffer());

  /** The contents of the files. */
  private record Contents(Buffer cert, Buffer key) {}

  TlsFiles(Vertx vertx, ClientProtocolSettings.Sockets config, MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.reloader = new Reloader(meters, "phial.tls.reloads", "tls.cert or tls.key");
  }

  /** Gives a new server the files. A peer may still connect without a certificate. */
  void configure(NetServerOptions server) {
    server.setKeyCertOptions(new PemOptions.KeyCert(config.tlsCert(), config.tlsKey()));
    askForCertificates(server.getSslOptions());
  }

  private void askForCertificates(ServerSSLOptions options) {
    if (!config.clientCa().isEmpty()) {
      options.setClientAuth(ClientAuth.REQUEST);
      options.setTrustOptions(TrustOptions.wrap(ClientCertificateAuthorities.of(vertx)));
    }
  }

  /** Subscribes a server to renewals. The first subscription starts the reload timer. */
  void follow(Function<ServerSSLOptions, Future<Boolean>> server) {
    boolean first = servers.isEmpty();
    servers.add(server);
    if (first) {
      reloader.start(vertx, config.tlsReload(), () -> read().compose(this::take));
    }
  }

  private Future<Contents> read() {
    Future<Buffer> cert = read(config.tlsCert());
    Future<Buffer> key = read(config.tlsKey());
    return Future.all(cert, key).map(all -> new Contents(cert.result(), key.result()));
  }

  private Future<Buffer> read(String path) {
    return Reloader.read(vertx, path, FILE_BYTES_MAX).map(Buffer::buffer);
  }

  private Future<Boolean> take(Contents next) {
    if (next.equals(used)) {
      return Future.succeededFuture(false);
    }
    return vertx
        .executeBlocking(() -> PemFiles.isPair(vertx, next.cert(), next.key()), false)
        .compose(isPair ->
            isPair ? apply(next) : Future.failedFuture("they are not a certificate and its key"));
  }

  private Future<Boolean> apply(Contents next) {
    ServerSSLOptions renewed =
        new ServerSSLOptions()
            .setKeyCertOptions(
                new PemKeyCertOptions().setCertValue(next.cert()).setKeyValue(next.key()));
    askForCertificates(renewed);
    List<Future<Boolean>> updates =
        servers.stream().map(server -> server.apply(renewed.copy())).toList();
    return Future.join(updates).map(done -> remember(next));
  }

  private boolean remember(Contents next) {
    boolean renewal = used.cert().length() > 0;
    used = next;
    if (renewal) {
      LOG.info("tls certificate changed file={}", config.tlsCert());
    }
    return renewal;
  }
}
