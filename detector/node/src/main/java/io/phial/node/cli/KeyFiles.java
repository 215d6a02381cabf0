package io.phial.node.cli;

import static io.phial.node.config.PrivateFiles.CLIENT_SECRETS_MAX;

import io.phial.common.SavedText;
import io.phial.common.Secret;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.PrivateFiles;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Reads and writes the files with keys and secrets. Only its owner can read a new secret file. */
final class KeyFiles {
  static final String JWKS = "jwks.json";
  static final String PRIVATE = "rw-------";
  private static final String OLD_KEY = "token-key-old.pem";
  private static final int KEY_BYTES_MAX = 65_536;

  private KeyFiles() {}

  static String read(Path file) throws IOException {
    return SavedText.decode(Files.readAllBytes(file));
  }

  /** Writes a new private key, adds its public key to the key set and returns the new file. */
  static Path addSigningKey(Path directory, boolean isRotation) throws IOException {
    Path file = directory.resolve("token-key.pem");
    JsonArray keys = new JsonArray();
    if (isRotation) {
      keys = readKeySet(directory);
      if (Files.exists(file)) {
        replace(directory.resolve(OLD_KEY), read(file), PRIVATE);
        Files.delete(file);
      }
    } else if (Files.exists(file) || Files.exists(directory.resolve(JWKS))) {
      throw new IOException(
          directory
              + " already holds a signing key. To keep it, leave out --tokens; a new node needs"
              + " only a copy of jwks.json. To replace it, add --rotate");
    }
    TokenIssuer issuer = TokenIssuer.generate();
    Files.createDirectories(directory);
    // Without options, the move fails if the file has appeared meanwhile.
    write(file, issuer.privateKeyPem(), PRIVATE);
    writeKeySet(directory, keys.addAll(new JsonObject(issuer.jwks()).getJsonArray("keys")));
    return file;
  }

  /** Removes all but the newest key from the key set, and returns how many it removed. */
  static int retireSigningKeys(Path directory) throws IOException {
    JsonArray keys = readKeySet(directory);
    if (keys.size() < 2) {
      throw new IOException(directory.resolve(JWKS) + " holds no older key; use --rotate first");
    }
    writeKeySet(directory, new JsonArray().add(keys.getValue(keys.size() - 1)));
    Files.deleteIfExists(directory.resolve(OLD_KEY));
    return keys.size() - 1;
  }

  private static JsonArray readKeySet(Path directory) throws IOException {
    Path file = directory.resolve(JWKS);
    try {
      return new JsonObject(read(file)).getJsonArray("keys").copy();
    } catch (IOException | RuntimeException e) {
      throw new IOException(file + " must be a readable JWKS", e);
    }
  }

  private static void writeKeySet(Path directory, JsonArray keys) throws IOException {
    replace(
        directory.resolve(JWKS), JsonObject.of("keys", keys).encodePrettily() + "\n", "rw-r--r--");
  }

  static TokenIssuer readIssuer(Path file) throws IOException {
    try (InputStream in = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
      return TokenIssuer.fromPem(SavedText.decode(in.readNBytes(KEY_BYTES_MAX)));
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException(
          "--key must be a readable PEM file with an unencrypted RSA private key of 2048 bits or more, was "
              + Secret.quote(file.toString()),
          e);
    }
  }

  /** Appends a secret and returns how many the file now holds. */
  static int addClientSecret(Path file, byte[] secret) throws IOException {
    List<String> lines =
        new ArrayList<>(Files.exists(file) ? read(file).lines().toList() : List.of());
    lines.removeIf(String::isBlank);
    if (PrivateFiles.readKeys(file.toString(), CLIENT_SECRETS_MAX - 1).size() != lines.size()) {
      throw new IOException(
          file + " must hold fewer than " + CLIENT_SECRETS_MAX + " secrets and nothing else");
    }
    lines.add(HexFormat.of().formatHex(secret));
    Files.createDirectories(file.toAbsolutePath().getParent());
    replace(file, String.join("\n", lines) + "\n", PRIVATE);
    return lines.size();
  }

  /**
   * Replaces a file atomically, because a node may read it at any time. It keeps its owner, group
   * and mode, unless every user could read it.
   */
  static void replace(Path file, String text, String modeIfNew) throws IOException {
    write(
        file, text, modeIfNew, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void write(Path file, String text, String modeIfNew, StandardCopyOption... move)
      throws IOException {
    Path whole = file.toAbsolutePath();
    // Only the owner can read a temporary file.
    Path next = Files.createTempFile(whole.getParent(), ".phial-keys", ".tmp");
    try {
      Files.writeString(next, text);
      // Unlike the option SYNC, this also flushes the drive's cache on macOS.
      try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      if (whole.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        var view = Files.getFileAttributeView(next, PosixFileAttributeView.class);
        var old =
            Files.exists(whole) ? Files.readAttributes(whole, PosixFileAttributes.class) : null;
        if (old == null || old.permissions().contains(PosixFilePermission.OTHERS_READ)) {
          view.setPermissions(PosixFilePermissions.fromString(modeIfNew));
        } else {
          view.setGroup(old.group());
          view.setPermissions(old.permissions());
          view.setOwner(old.owner());
        }
      }
      Files.move(next, whole, move);
    } finally {
      Files.deleteIfExists(next);
    }
  }
}
