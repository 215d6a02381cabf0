package io.phial.node.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;

/** A key that {@link #toString} masks. Immutable. */
public final class Secret {
  /** The placeholder printed instead of a secret. */
  public static final String MASK = "******";

  /** The most lines in {@code clients.secret-file}. */
  public static final int CLIENT_SECRETS_MAX = 4;

  private static final int FILE_BYTES_MAX = 4096;

  private final byte[] bytes;

  Secret(byte[] bytes) {
    this.bytes = bytes.clone();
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
