package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Locale;
import javax.net.ssl.KeyManagerFactory;

/** Issues certificates with openssl, which unlike keytool takes milliseconds. Not thread-safe. */
final class Authority {
  static final String CA = "basicConstraints=critical,CA:TRUE";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  final Path dir;

  Authority(Path dir) throws Exception {
    this.dir = dir;
    Files.writeString(dir.resolve("index"), "");
    Files.writeString(
        dir.resolve("ca.conf"),
        """
        [ca]
        default_ca = own
        [own]
        database = index
        serial = serial
        new_certs_dir = .
        default_md = sha256
        unique_subject = no
        policy = any
        [any]
        commonName = supplied
        """);
  }

  /**
   * Issues a certificate that is valid between two days, counted from now.
   *
   * @param name its subject. Names that differ only after a plus sign share subject and key.
   * @param issuer its own name for one that signs itself
   */
  void issue(String name, String issuer, int fromDay, int toDay, String extensions)
      throws Exception {
    String subject = subjectOf(name);
    if (!Files.exists(dir.resolve(subject + ".key"))) {
      openssl(
          "req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=%1$s -keyout %1$s.key -out %1$s.csr"
              .formatted(subject));
    }
    Files.writeString(dir.resolve("extensions"), extensions + "\n");
    openssl(
        "ca -config ca.conf -batch -notext -rand_serial -extfile extensions -in %s.csr -out %s.pem -keyfile %s.key %s -startdate %s -enddate %s"
            .formatted(
                subject,
                name,
                subjectOf(issuer),
                issuer.equals(name) ? "-selfsign" : "-cert " + issuer + ".pem",
                TIME.format(Instant.now().plus(Duration.ofDays(fromDay))),
                TIME.format(Instant.now().plus(Duration.ofDays(toDay)))));
  }

  private static String subjectOf(String name) {
    return name.replaceFirst("\\+.*", "");
  }

  /** Adds certificates to the file of the trusted ones, and returns that. */
  Path trust(String... names) throws Exception {
    Path file = dir.resolve("trusted");
    for (String name : names) {
      byte[] pem = Files.readAllBytes(dir.resolve(name + ".pem"));
      Files.write(file, pem, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
    return file;
  }

  X509Certificate read(String name) throws Exception {
    try (InputStream pem = Files.newInputStream(dir.resolve(name + ".pem"))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem);
    }
  }

  /** Returns the keys of a server that sends these certificates, its own first. */
  KeyManagerFactory keys(String... chain) throws Exception {
    var certificates = new X509Certificate[chain.length];
    for (int i = 0; i < chain.length; i++) {
      certificates[i] = read(chain[i]);
    }
    String pem = Files.readString(dir.resolve(subjectOf(chain[0]) + ".key"));
    var key = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem.split("-----", -1)[2]));
    // PKCS12 would refuse a chain that is out of order.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    char[] password = {'p'};
    store.setKeyEntry(
        "own", KeyFactory.getInstance("EC").generatePrivate(key), password, certificates);
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, password);
    return keys;
  }

  private void openssl(String arguments) throws Exception {
    Process process =
        new ProcessBuilder(("openssl " + arguments).split(" ", -1))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }
}
