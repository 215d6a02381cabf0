package io.phial.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;

/** A key that {@link #toString} masks. Immutable. */
public final class Secret {
  /** The placeholder printed instead of a secret. */
  public static final String MASK = "******";

  /** The most lines in {@code clients.secret-file}. */
  public static final int CLIENT_SECRETS_MAX = 4;

  private static final int FILE_BYTES_MAX = 4096;

  /** The file in {@code node.data-dir} that keeps a generated clients' secret. */
  public static final String SAVED_FILE = "clients-secret";

  private final byte[] bytes;
  private final boolean isGenerated;

  Secret(byte[] bytes) {
    this(bytes, false);
  }

  private Secret(byte[] bytes, boolean isGenerated) {
    this.bytes = bytes.clone();
    this.isGenerated = isGenerated;
  }

  /** Reads one secret per line, or none if the file is unusable or has too many. Blocks. */
  public static List<Secret> read(String file, int max) {
    try {
      if (Files.size(Path.of(file)) > FILE_BYTES_MAX) {
        return List.of();
      }
      List<Secret> found =
          Files.readAllLines(Path.of(file), StandardCharsets.US_ASCII).stream()
              .filter(line -> !line.isBlank())
              .map(line -> new Secret(Settings.CLIENTS_SECRET.kind().parse(line.strip())))
              .toList();
      return found.size() <= max ? found : List.of();
    } catch (IOException | IllegalArgumentException e) {
      // The cause may quote the content, which is the secret.
      return List.of();
    }
  }

  static Secret random() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return new Secret(bytes, true);
  }

  /** Derives the clients' secret from the random cluster id, which outlives gossip keys. */
  static Secret ofCluster(String clusterId) {
    try {
      byte[] input = ("phial client secret of cluster id " + clusterId).getBytes(UTF_8);
      return new Secret(MessageDigest.getInstance("SHA-256").digest(input));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** True if this process generated the secret, so that a restart would lose it. */
  public boolean isGenerated() {
    return isGenerated;
  }

  /** A copy of the key. */
  public byte[] bytes() {
    return bytes.clone();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Secret that && MessageDigest.isEqual(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  @Override
  public String toString() {
    return MASK;
  }
}
