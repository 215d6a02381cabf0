package io.phial.node.sockets;

import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.StartException;
import io.phial.node.config.Violation;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.impl.KeyStoreHelper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.util.function.Predicate;

/** Checks the PEM files of the settings, so that an error names the setting and not a port. */
public final class PemFiles {
  private static final String CERTIFICATES = "a PEM file with certificates";

  private final Vertx vertx;

  /** Reads nothing yet. */
  public PemFiles(Vertx vertx) {
    this.vertx = vertx;
  }

  /**
   * Reads the files that are set, except {@code tls.client-ca}, which has its own check. Blocks.
   *
   * @throws StartException if one is unusable; its message never quotes the content
   */
  public void check(ClientProtocolSettings settings) {
    ClientProtocolSettings.Sockets tls = settings.sockets();
    Buffer cert = read("tls.cert", tls.tlsCert(), CERTIFICATES, this::hasCertificates);
    String bound = "a PEM file with the RSA or EC private key of tls.cert, without a password";
    read("tls.key", tls.tlsKey(), bound, key -> isPair(cert, key));
    String brokerCa = settings.broker() == null ? "" : settings.broker().caFile();
    read("mqtt.broker.ca-file", brokerCa, CERTIFICATES, this::hasCertificates);
  }

  private static Buffer read(String setting, String path, String bound, Predicate<Buffer> isValid) {
    if (path.isEmpty()) {
      return Buffer.buffer();
    }
    String why = "holds something else";
    try (InputStream in = Files.newInputStream(Path.of(path))) {
      Buffer content = Buffer.buffer(in.readNBytes((int) TlsFiles.FILE_BYTES_MAX));
      if (isValid.test(content)) {
        return content;
      }
    } catch (NoSuchFileException e) {
      why = "does not exist";
    } catch (IOException e) {
      why = "this user cannot read";
    }
    throw new StartException(new Violation(setting, bound, path).message() + ", which " + why);
  }

  private boolean hasCertificates(Buffer pem) {
    try {
      return new PemTrustOptions().addCertValue(pem).loadKeyStore(vertx).size() > 0;
    } catch (Exception e) {
      return false;
    }
  }

  /** A server accepts the key of another certificate, and then fails every handshake. */
  boolean isPair(Buffer cert, Buffer key) {
    try {
      KeyStore store =
          new PemKeyCertOptions().setCertValue(cert).setKeyValue(key).loadKeyStore(vertx);
      String alias = store.aliases().nextElement();
      var own = (PrivateKey) store.getKey(alias, KeyStoreHelper.DUMMY_PASSWORD.toCharArray());
      Signature signature =
          Signature.getInstance(
              switch (own.getAlgorithm()) {
                case "RSA" -> "SHA256withRSA";
                case "EC" -> "SHA256withECDSA";
                default -> own.getAlgorithm();
              });
      signature.initSign(own);
      byte[] signed = signature.sign();
      signature.initVerify(store.getCertificate(alias).getPublicKey());
      return signature.verify(signed);
    } catch (Exception e) {
      return false;
    }
  }
}
