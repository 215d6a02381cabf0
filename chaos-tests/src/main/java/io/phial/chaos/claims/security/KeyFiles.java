package io.phial.chaos.claims.security;

import io.phial.chaos.claims.LoggedProcess;
import io.phial.harness.Tool;
import io.phial.membership.wire.KeyRing;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;

/** An old and a new generation of every key, in a directory that all nodes read. */
final class KeyFiles {
  static final int OLD = 0;
  static final int NEW = 1;

  private final Path directory;
  private final List<TokenIssuer> issuers = List.of(TokenIssuer.generate(), TokenIssuer.generate());
  private final List<byte[]> secrets = List.of(random(), random());
  private final List<byte[]> gossipKeys = List.of(random(), random());
  private final byte[] clusterId = random();

  KeyFiles(Path parent) throws IOException, InterruptedException {
    LoggedProcess.assumeInstalled("openssl");
    directory = Files.createTempDirectory(parent, "keys-");
  }

  /** Creates both certificates for these addresses. */
  void certify(List<String> nodes) throws IOException, InterruptedException {
    for (int generation : List.of(OLD, NEW)) {
      Tool.run(
          "openssl",
          "req",
          "-x509",
          "-nodes",
          "-subj",
          "/CN=generation-" + generation,
          "-addext",
          "subjectAltName=IP:" + String.join(",IP:", nodes),
          "-keyout",
          path(generation + ".key").toString(),
          "-out",
          path(generation + ".crt").toString());
    }
    write("ca.pem", read(OLD + ".crt") + read(NEW + ".crt"));
  }

  private static byte[] random() {
    byte[] bytes = new byte[16];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }

  /** Makes the nodes accept these generations and use the first. */
  void accept(int... generations) throws IOException {
    JsonArray signing = new JsonArray();
    StringBuilder secret = new StringBuilder();
    StringBuilder gossip =
        new StringBuilder("cluster: " + HexFormat.of().formatHex(clusterId) + "\n");
    for (int generation : generations) {
      signing.addAll(new JsonObject(issuers.get(generation).jwks()).getJsonArray("keys"));
      secret.append(HexFormat.of().formatHex(secrets.get(generation))).append('\n');
      gossip.append(KeyRing.of(generation + 1, gossipKeys.get(generation)).text());
    }
    write("jwks.json", JsonObject.of("keys", signing).encode());
    write("clients.secret", secret.toString());
    write("gossip.keys", gossip.toString());
    write("tls.pem", read(generations[0] + ".key") + read(generations[0] + ".crt"));
    write("bank.token", token(generations[0], "bank", "bank/"));
  }

  String token(int generation, String subject, String prefix) {
    long expiry = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
    return issuers
        .get(generation)
        .issue(new Rights(subject, List.of(prefix), List.of(prefix), false, expiry));
  }

  Path path(String name) {
    return directory.resolve(name);
  }

  String read(String name) throws IOException {
    return Files.readString(path(name));
  }

  void write(String name, String text) throws IOException {
    Files.move(Files.writeString(path("next"), text), path(name), StandardCopyOption.ATOMIC_MOVE);
  }
}
