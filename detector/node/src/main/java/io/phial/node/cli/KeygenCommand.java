package io.phial.node.cli;

import io.phial.membership.wire.KeyRing;
import io.phial.node.config.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Generates gossip keys, signing keys and the clients' secret. */
@Command(
    name = "keygen",
    description = {
      "Generate a gossip key, a key that signs tokens, or the clients' secret.",
      "Without --tokens or --secret, generate a key for gossip.keys or its file.",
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

  @Option(
      names = "--tokens",
      paramLabel = "DIR",
      description = "Write token-key.pem for 'phial token' and jwks.json for auth.jwks.")
  private @Nullable Path tokens;

  @Option(
      names = "--rotate",
      description = "With --tokens: replace token-key.pem, and keep the older keys in jwks.json.")
  private boolean rotate;

  @Option(names = "--retire", description = "With --tokens: keep only the newest key in jwks.json.")
  private boolean retire;

  @Option(
      names = "--if-missing",
      description = "With --tokens alone: do nothing if jwks.json exists. For start-up scripts.")
  private boolean ifMissing;

  @Option(
      names = "--secret",
      paramLabel = "FILE",
      description = "Append a secret to this file, for clients.secret-file.")
  private @Nullable Path secret;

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
    if ((rotate && retire) || ((rotate || retire) && tokens == null)) {
      throw misuse("--rotate and --retire need --tokens and exclude each other");
    }
    if (ifMissing && (tokens == null || rotate || retire || secret != null || file != null)) {
      throw misuse("--if-missing must be used with --tokens alone");
    }
    if (ifMissing && Files.exists(Objects.requireNonNull(tokens).resolve(KeyFiles.JWKS))) {
      return Main.OK;
    }
    if (tokens != null || secret != null) {
      writeClientKeys();
    } else if (file == null) {
      String keys = first().text().strip().replace(": ", ":").replace("\n", ",");
      PrivateFiles.restrictStandardOutput();
      print("Secret, and the same on all nodes of the cluster.", "keys", keys);
    } else {
      add(file);
    }
    return Main.OK;
  }

  private void writeClientKeys() throws IOException {
    if (Stream.of("--file", "--bits", "--key-id")
        .anyMatch(spec.commandLine().getParseResult()::hasMatchedOption)) {
      throw misuse("--file, --bits and --key-id are for gossip keys; generate those separately");
    }
    JsonFields settings = JsonFields.empty();
    StringBuilder text = new StringBuilder();
    if (tokens != null) {
      String note =
          retire
              ? "Keys removed: "
                  + KeyFiles.retireSigningKeys(tokens)
                  + ". Nodes will refuse their tokens."
              : "Sign tokens with "
                  + KeyFiles.addSigningKey(tokens, rotate)
                  + ". Keep it secret; nodes do not need it.";
      String path = tokens.resolve(KeyFiles.JWKS).toAbsolutePath().toString();
      settings = settings.with("auth", Map.of("jwks", path));
      text.append(yaml(note, "auth", "jwks", path));
    }
    if (secret != null) {
      String note =
          "Secrets in the file: "
              + KeyFiles.addClientSecret(secret, bytes(32))
              + "; nodes use the first and accept all.";
      String path = secret.toAbsolutePath().toString();
      settings = settings.with("clients", Map.of("secret-file", path));
      text.append(yaml(note, "clients", "secret-file", path));
    }
    output.print(settings, terminal -> text.toString());
  }

  private static String yaml(String comment, String group, String setting, String value) {
    return "# " + comment + "\n" + group + ":\n  " + setting + ": \"" + value + "\"\n";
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
        JsonFields.empty().with("gossip", Map.of(setting, value)),
        terminal -> yaml(comment, "gossip", setting, value));
  }

  private void add(Path target) throws IOException {
    String note = "";
    KeyRing ring;
    if (Files.exists(target)) {
      String before = KeyFiles.read(target);
      KeyRing known = known(target, before);
      boolean complete = !known.clusterId().isEmpty();
      ring =
          complete
              ? known.with(idOutside(known.ids()), bytes(bits / 8))
              : known.withCluster(bytes(KeyRing.CLUSTER_BYTES));
      // The first line is the cluster id, and the last line is the new key.
      List<String> lines = ring.text().lines().toList();
      String added = lines.get(complete ? lines.size() - 1 : 0) + "\n";
      KeyFiles.replace(
          target,
          before + (before.isEmpty() || before.endsWith("\n") ? "" : "\n") + added,
          KeyFiles.PRIVATE);
      if (!complete) {
        note = "Added the missing cluster id. No key was added.\n# ";
      }
    } else {
      ring = first();
      KeyFiles.replace(target, ring.text(), KeyFiles.PRIVATE);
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
}
