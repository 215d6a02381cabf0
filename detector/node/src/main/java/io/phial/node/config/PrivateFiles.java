package io.phial.node.config;

import io.phial.common.SavedText;
import io.phial.common.Secret;
import io.phial.membership.wire.KeyRing;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;

/** Reads files with secrets, and writes files that only this user can read. All methods block. */
public final class PrivateFiles {
  /** The most lines in {@code clients.secret-file}. */
  public static final int CLIENT_SECRETS_MAX = 4;

  /** The file in {@code node.data-dir} that keeps a generated clients' secret. */
  public static final String SAVED_SECRET = "clients-secret";

  /** The database in {@code node.data-dir}. Its other files have names that begin like this. */
  public static final String DATABASE = "phial.db";

  private static final int SECRET_BYTES_MAX = KeyRing.TEXT_CHARS_MAX;

  private PrivateFiles() {}

  /**
   * Creates {@code node.data-dir} and its parents. An existing directory may be shared and keeps
   * its mode, but the node's files in it become private.
   *
   * @throws StartException if it has the files of Phial 0.1; it is then unchanged
   */
  public static Path prepareDataDirectory(Path directory) throws IOException {
    Files.createDirectories(directory, mode(directory, "rwx------"));
    try (var old = Files.newDirectoryStream(directory, "{*.snapshot,clients.journal}")) {
      if (old.iterator().hasNext()) {
        throw new StartException(
            "node.data-dir "
                + directory
                + " was written by Phial 0.1, and this version cannot read it. Nothing in it was"
                + " changed. Move it away or set another directory, then declare your expectations again");
      }
    }
    String own = "{" + DATABASE + "*," + SAVED_SECRET + "}";
    try (var files = Files.newDirectoryStream(directory, own)) {
      for (Path file : files) {
        restrict(file);
      }
    }
    return directory;
  }

  /** Opens a file for writing. It is created if it is missing, and made private if it is not. */
  public static FileChannel open(Path file, StandardOpenOption how) throws IOException {
    restrict(file);
    var options = EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, how);
    return FileChannel.open(file, options, mode(file, "rw-------"));
  }

  /** Writes a new file. One that is already there could belong to somebody else, so it goes. */
  public static void create(Path file, String text) throws IOException {
    Files.deleteIfExists(file);
    Files.writeString(Files.createFile(file, mode(file, "rw-------")), text);
  }

  /**
   * Makes the file private that a shell has just created for this process's output, if every user
   * could read it. Call it before printing a secret.
   */
  public static void restrictStandardOutput() throws IOException {
    Path out = Path.of("/dev/stdout");
    if (Files.isRegularFile(out)
        && Files.size(out) == 0
        && Files.getPosixFilePermissions(out).contains(PosixFilePermission.OTHERS_READ)) {
      restrict(out);
    }
  }

  private static void restrict(Path file) throws IOException {
    try {
      if (Files.isRegularFile(file)) {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      }
    } catch (FileSystemException | UnsupportedOperationException e) {
      // On some mounts, such as SMB, only the mount's options decide who can read.
    }
  }

  private static FileAttribute<?>[] mode(Path path, String mode) {
    var attribute = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
    boolean hasModes = path.getFileSystem().supportedFileAttributeViews().contains("posix");
    return hasModes ? new FileAttribute<?>[] {attribute} : new FileAttribute<?>[0];
  }

  /** Reads one hexadecimal key per line, or none if the file is unusable or has too many. */
  public static List<Secret> readKeys(String file, int max) {
    try {
      List<String> lines = read(file).text().lines().filter(line -> !line.isBlank()).toList();
      ValueTypes.require(lines.size() <= max);
      return lines.stream().map(String::strip).map(ValueTypes.hex()::parse).toList();
    } catch (IllegalArgumentException e) {
      return List.of();
    }
  }

  /** Returns the text of a file, which is empty if the file is unreadable or too long. */
  public static Secret read(String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      byte[] all = in.readNBytes(SECRET_BYTES_MAX + 1);
      return Secret.of(all.length > SECRET_BYTES_MAX ? "" : SavedText.decode(all));
    } catch (IOException | InvalidPathException e) {
      return Secret.of("");
    }
  }

  /** Replaces a leading {@code ~/} by the home directory, as a shell would. */
  public static String expandHome(String path, Map<String, String> environment) {
    return path.startsWith("~/")
        ? environment.getOrDefault("HOME", System.getProperty("user.home")) + path.substring(1)
        : path;
  }
}
