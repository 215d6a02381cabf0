package io.phial.node.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.UUID;

/** The secrets in ping URLs. Nodes keep only their hashes. */
public final class PingSecrets {
  /** What comes before the secret in a URL's path. */
  public static final String PATH = "/ping/";

  static final String BOUND = "22 to 128 characters of A-Z a-z 0-9 _ -";

  private static final int FILE_BYTES_MAX = 256;
  private static final int HASH_BYTES = 16;

  private PingSecrets() {}

  /** Returns 122 random bits as a UUID, the form that some tools insist on. */
  public static String random() {
    return UUID.randomUUID().toString();
  }

  /** Returns the start of a text's SHA-256. A random secret needs no salt and no slow hash. */
  public static String hash(String secret) {
    try {
      byte[] bytes = secret.getBytes(StandardCharsets.UTF_8);
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Returns the hash of the secret in a file, or an empty text if it has none. Blocks. */
  static String hashOfFile(String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      String secret = new String(in.readNBytes(FILE_BYTES_MAX), StandardCharsets.US_ASCII).strip();
      return secret.matches("[\\w-]{22,128}") ? hash(secret) : "";
    } catch (IOException e) {
      return "";
    }
  }
}
