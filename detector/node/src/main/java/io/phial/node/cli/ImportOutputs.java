package io.phial.node.cli;

import io.phial.common.Secret;
import io.phial.node.config.PrivateFiles;
import io.phial.node.importer.ImportResult;
import io.phial.node.importer.SourceFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Writes the files of an import. If one is in the way, it writes none. Blocks. */
final class ImportOutputs {
  private final Path target;

  private record Content(String text, boolean isSecret) {}

  ImportOutputs(Path target) {
    this.target = target;
  }

  String privateName() {
    return String.valueOf(target.getFileName()).replaceFirst("(?i)\\.ya?ml$", "") + "-private";
  }

  Path privateDirectory() {
    return target.resolveSibling(privateName());
  }

  /** Keeps the secret of an earlier import, whose ping URL may be in use. */
  Secret pingSecret(String path) {
    String earlier = PrivateFiles.read(privateDirectory().resolve(path).toString()).text().strip();
    return Secret.of(earlier.isEmpty() ? UUID.randomUUID().toString() : earlier);
  }

  /** Returns where it has written each crontab, if it was asked to. */
  List<Path> write(ImportResult result, boolean withCrontabs, boolean replaces) throws IOException {
    Path directory = privateDirectory();
    Map<Path, Content> files = new LinkedHashMap<>();
    for (ImportResult.OutputFile file : result.files()) {
      if (files.put(directory.resolve(file.path()), new Content(file.text(), file.isSecret()))
          != null) {
        throw new IOException("two entries need the file " + file.path() + "; rename one of them");
      }
    }
    List<Path> crontabs = new ArrayList<>();
    for (SourceFile crontab : withCrontabs ? result.crontabs() : List.<SourceFile>of()) {
      String name =
          "crontabs/" + String.valueOf(Path.of(crontab.name()).getFileName()).replace(' ', '-');
      Path file = directory.resolve(name);
      for (int number = 2; files.containsKey(file); number++) {
        file = directory.resolve(name + "-" + number);
      }
      files.put(file, new Content(crontab.text(), true));
      crontabs.add(file);
    }
    boolean hasPrivateFiles = !files.isEmpty();
    Map<Path, Content> all = new LinkedHashMap<>();
    if (hasPrivateFiles) {
      all.put(directory.resolve(".gitignore"), new Content("*\n", false));
    }
    all.putAll(files);
    all.put(target, new Content(result.declarations(), false));
    if (!replaces) {
      refuseChanges(all);
    }
    if (hasPrivateFiles) {
      Files.createDirectories(directory);
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    }
    for (Map.Entry<Path, Content> file : all.entrySet()) {
      write(file.getKey(), file.getValue());
    }
    return crontabs;
  }

  private static void refuseChanges(Map<Path, Content> files) throws IOException {
    StringBuilder conflicts = new StringBuilder();
    for (Map.Entry<Path, Content> file : files.entrySet()) {
      Path path = file.getKey();
      if (Files.exists(path, LinkOption.NOFOLLOW_LINKS) && !has(path, file.getValue().text())) {
        conflicts.append(Terminal.escape(path.toString())).append(" exists with another content\n");
      }
    }
    if (!conflicts.isEmpty()) {
      throw new IOException(
          conflicts + "Nothing was written. Choose another file with --to, or give --force.");
    }
  }

  private static boolean has(Path file, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return Files.isRegularFile(file)
        && Files.size(file) == bytes.length
        && Arrays.equals(Files.readAllBytes(file), bytes);
  }

  private static void write(Path file, Content content) throws IOException {
    Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
    if (content.isSecret()) {
      PrivateFiles.create(file, content.text());
    } else {
      Files.writeString(file, content.text());
    }
  }
}
