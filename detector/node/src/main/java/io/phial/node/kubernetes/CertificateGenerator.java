package io.phial.node.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.node.auth.PemBlock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Makes a server's certificate with keytool, because Java has no public API that signs one. */
final class CertificateGenerator {
  /** Keytool insists on one. The private directory is what protects the file. */
  private static final String PASSWORD = "temporary";

  private CertificateGenerator() {}

  /** Returns the entries of a TLS Secret. The CA's key is discarded, so it signs nothing else. */
  static Map<String, String> generate(List<String> hosts)
      throws IOException, GeneralSecurityException, InterruptedException {
    Path directory = Files.createTempDirectory("phial");
    Path file = directory.resolve("keys.p12");
    List<String> names = hosts.stream().map(host -> (isIp(host) ? "ip:" : "dns:") + host).toList();
    try {
      addKey(file, "-alias ca -dname CN=phial-ca -ext bc:c -ext ku:c=keyCertSign");
      String extensions = "-ext eku=serverAuth -ext san=" + String.join(",", names);
      addKey(file, "-alias node -dname CN=phial -signer ca " + extensions);
      KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
      byte[] key = store.getKey("node", PASSWORD.toCharArray()).getEncoded();
      return Map.of(
          "ca.crt", PemBlock.of("CERTIFICATE", store.getCertificate("ca").getEncoded()).text(),
          "tls.crt", PemBlock.of("CERTIFICATE", store.getCertificate("node").getEncoded()).text(),
          "tls.key", PemBlock.of("PRIVATE KEY", key).text());
    } finally {
      Files.deleteIfExists(file);
      Files.delete(directory);
    }
  }

  private static void addKey(Path file, String options)
      throws IOException, GeneralSecurityException, InterruptedException {
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    List<String> command =
        new ArrayList<>(List.of(keytool, "-keystore", file.toString(), "-storepass", PASSWORD));
    // It is valid since yesterday, because a client's clock may be behind.
    String common = "-genkeypair -keyalg EC -groupname secp256r1 -startdate -1d -validity 3653 ";
    command.addAll(List.of(("-J-XX:TieredStopAtLevel=1 " + common + options).split(" ", -1)));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new GeneralSecurityException(
          "cannot make a certificate; check tls.extraNames: " + output);
    }
  }

  /** Returns those of the host names and addresses that a certificate does not list. */
  static List<String> missingHosts(String pem, List<String> hosts)
      throws IOException, GeneralSecurityException {
    var in = new ByteArrayInputStream(pem.getBytes(UTF_8));
    var parsed = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    var names = parsed.getSubjectAlternativeNames();
    List<String> missing = new ArrayList<>();
    for (String host : hosts) {
      String canonical = isIp(host) ? InetAddress.getAllByName(host)[0].getHostAddress() : host;
      if (names == null || names.stream().noneMatch(name -> canonical.equals(name.get(1)))) {
        missing.add(host);
      }
    }
    return missing;
  }

  /** Returns whether the text is a chain or a self-signed certificate. */
  static boolean includesIssuer(String pem) throws GeneralSecurityException {
    var in = new ByteArrayInputStream(pem.getBytes(UTF_8));
    return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
        .map(X509Certificate.class::cast)
        .anyMatch(one ->
            one.getBasicConstraints() >= 0
                || one.getIssuerX500Principal().equals(one.getSubjectX500Principal()));
  }

  private static boolean isIp(String host) {
    return host.matches("[0-9.]+|.*:.*");
  }
}
