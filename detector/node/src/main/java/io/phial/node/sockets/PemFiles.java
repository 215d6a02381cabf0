package io.phial.node.sockets;

import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.StartException;
import io.phial.node.config.Violation;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.impl.KeyStoreHelper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.util.Map;

/** Checks the PEM files of the settings, so that an error names the setting and not a port. */
public final class PemFiles {
  private static final String CERTIFICATES = "a PEM file with certificates";
  private static final Map<String, String> SIGNATURES =
      Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA");

  private interface Check {
    boolean test(Buffer pem) throws Exception;
  }

  private PemFiles() {}

  /**
   * Reads the files that are set, except {@code tls.client-ca}, which has its own check. Blocks.
   *
   * @throws StartException if one is unusable; its message never quotes the content
   */
  public static void check(Vertx vertx, ClientProtocolSettings settings) {
    ClientProtocolSettings.Sockets tls = settings.sockets();
    Check isCertificate =
        pem -> new PemTrustOptions().addCertValue(pem).loadKeyStore(vertx).size() > 0;
    Buffer cert = read("tls.cert", tls.tlsCert(), CERTIFICATES, isCertificate);
    String bound = "a PEM file with the RSA or EC private key of tls.cert, without a password";
    read("tls.key", tls.tlsKey(), bound, key -> isPair(vertx, cert, key));
    String brokerCa = settings.broker() == null ? "" : settings.broker().caFile();
    read("mqtt.broker.ca-file", brokerCa, CERTIFICATES, isCertificate);
  }

  private static Buffer read(String setting, String path, String bound, Check isValid) {
    if (path.isEmpty()) {
      return Buffer.buffer();
    }
    String why = "holds something else";
    try {
      Buffer content = PemOptions.read(path);
      if (isValid.test(content)) {
        return content;
      }
    } catch (Exception e) {
      if (!Files.isReadable(Path.of(path))) {
        why = Files.notExists(Path.of(path)) ? "does not exist" : "this user cannot read";
      }
    }
    throw new StartException(new Violation(setting, bound, path).message() + ", which " + why);
  }

  /** A server accepts the key of another certificate, and then fails every handshake. */
  static boolean isPair(Vertx vertx, Buffer cert, Buffer key) {
    try {
      KeyStore store =
          new PemKeyCertOptions().setCertValue(cert).setKeyValue(key).loadKeyStore(vertx);
      String alias = store.aliases().nextElement();
      var own = (PrivateKey) store.getKey(alias, KeyStoreHelper.DUMMY_PASSWORD.toCharArray());
      Signature signature =
          Signature.getInstance(SIGNATURES.getOrDefault(own.getAlgorithm(), own.getAlgorithm()));
      signature.initSign(own);
      byte[] signed = signature.sign();
      signature.initVerify(store.getCertificate(alias).getPublicKey());
      return signature.verify(signed);
    } catch (Exception e) {
      return false;
    }
  }
}
