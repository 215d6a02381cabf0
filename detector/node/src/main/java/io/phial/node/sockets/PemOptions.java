package io.phial.node.sockets;

import io.phial.common.SavedText;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Gives Vert.x PEM files as {@link SavedText}. Vert.x asks for them on a worker thread. */
public final class PemOptions {
  private PemOptions() {}

  /** The file of a certificate chain, and that of its key. */
  record KeyCert(String certPath, String keyPath) implements KeyCertOptions {
    @Override
    public KeyCertOptions copy() {
      return this;
    }

    @Override
    public KeyManagerFactory getKeyManagerFactory(Vertx vertx) throws Exception {
      return load().getKeyManagerFactory(vertx);
    }

    @Override
    public Function<String, KeyManagerFactory> keyManagerFactoryMapper(Vertx vertx)
        throws Exception {
      return load().keyManagerFactoryMapper(vertx);
    }

    private KeyCertOptions load() throws IOException {
      return new PemKeyCertOptions().setCertValue(read(certPath)).setKeyValue(read(keyPath));
    }
  }

  /** A file of trusted certificates. */
  public record Trust(String path) implements TrustOptions {
    @Override
    public TrustOptions copy() {
      return this;
    }

    @Override
    public TrustManagerFactory getTrustManagerFactory(Vertx vertx) throws Exception {
      return load().getTrustManagerFactory(vertx);
    }

    @Override
    public Function<String, TrustManager[]> trustManagerMapper(Vertx vertx) throws Exception {
      return load().trustManagerMapper(vertx);
    }

    private TrustOptions load() throws IOException {
      return new PemTrustOptions().addCertValue(read(path));
    }
  }

  /** Blocks. */
  static Buffer read(String path) throws IOException {
    try (InputStream in = Files.newInputStream(Path.of(path))) {
      return Buffer.buffer(SavedText.decode(in.readNBytes((int) TlsFiles.FILE_BYTES_MAX)));
    }
  }
}
