package io.phial.node.cli;

import io.phial.core.wire.KeyRing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Generates a key that encrypts traffic between nodes. */
@Command(
    name = "keygen",
    description = {
      "Generate a random key for gossip.keys or gossip.keys-file.",
      "The first key comes with a cluster id, which stays the same when keys change.",
      "Without --file, print both as YAML. With --file, append the key to the file.",
      "The first key in the file encrypts; all keys decrypt. Nodes reload the file.",
      "To rotate, on all nodes: add the new key, move it to the top, remove the old one.",
      "If an existing file has no cluster id, add only the id."
    })
final class KeygenCommand implements Callable<Integer> {
  private final SecureRandom random = new SecureRandom();

  @Option(
      names = "--bits",
      paramLabel = "BITS",
      description = "Key size: 128 or 256 (default: ${DEFAULT-VALUE}).")
  private int bits = 256;

  @Option(
      names = "--key-id",
      paramLabel = "ID",
      description = "An unused key id from 1 to 255 (default: random).")
  private @Nullable Integer id;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Key file to append to. A new file is readable only by its owner.")
  private @Nullable Path file;

  @Mixin private OutputOptions output = new OutputOptions();
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    if (bits != 128 && bits != 256) {
      throw misuse("--bits must be 128 or 256, was " + bits);
    }
    if (id != null && (id < 1 || id > KeyRing.ID_MAX)) {
      throw misuse("--key-id must be 1 to 255, was " + id);
    }
    if (file == null) {
      String keys = first().text().strip().replace(": ", ":").replace("\n", ",");
      print("Secret, and the same on all nodes of the cluster.", "keys", keys);
    } else {
      add(file);
    }
    return Main.OK;
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Generates the first key and the id of a new cluster. */
  private KeyRing first() {
    return KeyRing.of(idOutside(List.of()), bytes(bits / 8))
        .withCluster(bytes(KeyRing.CLUSTER_BYTES));
  }

  private ParameterException misuse(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  private int idOutside(List<Integer> taken) {
    if (id != null) {
      if (taken.contains(id)) {
        throw misuse("--key-id must differ from " + taken + ", was " + id);
      }
      return id;
    }
    List<Integer> free =
        IntStream.rangeClosed(1, KeyRing.ID_MAX).boxed().filter(i -> !taken.contains(i)).toList();
    return free.get(random.nextInt(free.size()));
  }

  private void print(String comment, String setting, String value) {
    output.print(
        Fields.empty().with("gossip", Map.of(setting, value)),
        terminal -> "# " + comment + "\ngossip:\n  " + setting + ": \"" + value + "\"\n");
  }

  private void add(Path target) throws IOException {
    String note = "";
    KeyRing ring;
    if (Files.exists(target)) {
      String before = Files.readString(target, StandardCharsets.US_ASCII);
      KeyRing known = known(target, before);
      boolean complete = !known.clusterId().isEmpty();
      ring =
          complete
              ? known.with(idOutside(known.ids()), bytes(bits / 8))
              : known.withCluster(bytes(KeyRing.CLUSTER_BYTES));
      // The first line is the cluster id, and the last line is the new key.
      List<String> lines = ring.text().lines().toList();
      String added = lines.get(complete ? lines.size() - 1 : 0) + "\n";
      replace(target, before + (before.isEmpty() || before.endsWith("\n") ? "" : "\n") + added);
      if (!complete) {
        note = "Added the missing cluster id. No key was added.\n# ";
      }
    } else {
      ring = first();
      replace(target, ring.text());
    }
    print(
        note + "Keys in the file: " + ring.ids() + "; the first key encrypts, all keys decrypt.",
        "keys-file",
        target.toAbsolutePath().toString());
  }

  private static KeyRing known(Path target, String text) throws IOException {
    try {
      return KeyRing.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IOException(target + " is not a valid key file: " + e.getMessage());
    }
  }

  // Replace the file atomically because a node may read it at any time.
  private static void replace(Path target, String text) throws IOException {
    Path whole = target.toAbsolutePath();
    FileAttribute<?>[] owner =
        whole.getFileSystem().supportedFileAttributeViews().contains("posix")
            ? new FileAttribute<?>[] {
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
            }
            : new FileAttribute<?>[0];
    Path next = Files.createTempFile(whole.getParent(), ".phial-keys", ".tmp", owner);
    try {
      Files.writeString(next, text, StandardCharsets.US_ASCII);
      if (Files.exists(whole) && owner.length > 0) {
        Files.setPosixFilePermissions(next, Files.getPosixFilePermissions(whole));
      }
      Files.move(next, whole, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      Files.deleteIfExists(next);
    }
  }
}
