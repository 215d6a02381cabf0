package io.phial.node.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.Secret;
import io.phial.node.config.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Proves that a caller is the node's own user: a random token in a file that only this user can
 * read. It gives all rights at this node's HTTP API, until the node stops. Thread-safe.
 *
 * <p>The command line asks the node where the file is, so it needs no option. Whoever listens on a
 * port could answer that, and name the file of another node. The command line therefore never sends
 * the token itself, but an HMAC of the address that it has called, which no other node accepts.
 */
public final class AdminToken {
  /** In a request, it asks for the file's path. In the refusal, it has that path, URL-encoded. */
  public static final String FILE_HEADER = "phial-admin-token-file";

  /** The name of the file in {@code node.data-dir}. */
  public static final String FILE_NAME = "admin-token";

  private static final int BYTES = 32;

  private final Secret token;
  private volatile @Nullable Path file;

  /** Makes a new token. Nobody can use it before {@link #save}. */
  public AdminToken() {
    byte[] random = new byte[BYTES];
    new SecureRandom().nextBytes(random);
    token = Secret.of(HexFormat.of().formatHex(random));
  }

  /**
   * Writes the file. Blocks. Call it only once the data directory is locked.
   *
   * @param dataDirectory empty if the node has none; the file is then a temporary one
   */
  public void save(String dataDirectory) throws IOException {
    Path path;
    if (dataDirectory.isEmpty()) {
      Path directory = Files.createTempDirectory("phial-");
      directory.toFile().deleteOnExit();
      path = directory.resolve(FILE_NAME);
      path.toFile().deleteOnExit();
    } else {
      path = Path.of(dataDirectory, FILE_NAME).toAbsolutePath();
    }
    PrivateFiles.create(path, token.text() + "\n");
    file = path;
  }

  /** Returns the file, or null if it is not written. */
  public @Nullable Path file() {
    return file;
  }

  /** Returns whether a caller has sent the token, or its proof for the address that it called. */
  public boolean accepts(String bearer, String localHost, int localPort) {
    Secret sent = Secret.of(bearer);
    return bearer.length() == 2 * BYTES
        && (sent.equals(token) || sent.equals(Secret.of(proof(token, localHost, localPort))));
  }

  /**
   * Reads the file that a node has named, and returns what to send to that node. Blocks.
   *
   * @param host the node's numeric address
   */
  public static String readProof(Path file, String host, int port) throws IOException {
    if (!file.endsWith(FILE_NAME) || !Files.isRegularFile(file)) {
      throw new IOException("cannot read " + file);
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] text = in.readNBytes(2 * BYTES);
      if (text.length < 2 * BYTES) {
        throw new IOException(file + " holds no token");
      }
      return proof(new Secret(text, false), host, port);
    }
  }

  private static String proof(Secret token, String host, int port) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(token.bytes(), mac.getAlgorithm()));
      return HexFormat.of().formatHex(mac.doFinal((host + " " + port).getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HMAC-SHA256", e);
    }
  }
}
