package io.phial.node.cli;

import io.phial.common.Secret;
import io.phial.node.config.ConfigException;
import io.phial.node.config.Place;
import io.phial.node.importer.ImportResult;
import io.phial.node.importer.Importer;
import io.phial.node.importer.Remark;
import io.phial.node.importer.SourceFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds and reads the inputs of an import, and keeps all their errors. Blocks. Not thread-safe. */
final class ImportInputs {
  private final Importer importer;
  private final List<String> problems = new ArrayList<>();
  private final List<Remark> remarks = new ArrayList<>();

  private interface Step {
    void run() throws ConfigException;
  }

  ImportInputs(Importer importer) {
    this.importer = importer;
  }

  static boolean isStandardInput(Path path) {
    return path.toString().equals("-");
  }

  static SourceFile read(Path path) throws ConfigException {
    try {
      if (isStandardInput(path)) {
        return SourceFile.of("standard input", System.in.readNBytes(SourceFile.BYTES_MAX + 1));
      }
      try (InputStream in = Files.newInputStream(path)) {
        return SourceFile.of(path.toString(), in.readNBytes(SourceFile.BYTES_MAX + 1));
      }
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  /** Returns what a directory holds down to a depth, without hidden names. */
  static List<Path> list(Path directory, int depth) throws ConfigException {
    try (Stream<Path> all = Files.walk(directory, depth, FileVisitOption.FOLLOW_LINKS)) {
      return all.filter(it -> !Files.isDirectory(it))
          .filter(it -> !directory.relativize(it).toString().matches("(?s)(.*[/\\\\])?\\..*"))
          .sorted()
          .toList();
    } catch (IOException | UncheckedIOException e) {
      throw unreadable(directory, e);
    }
  }

  static ConfigException unreadable(Path path, Exception cause) {
    return new ConfigException(
        List.of(
            path + (Files.notExists(path) ? " does not exist" : " must be readable: " + cause)));
  }

  private void attempt(Step step) {
    try {
      step.run();
    } catch (ConfigException e) {
      problems.addAll(e.problems());
    }
  }

  void addCrontabs(Path path, boolean isSystem) {
    boolean hasUsers =
        isSystem
            || path.toAbsolutePath()
                .normalize()
                .toString()
                .matches(".*(/etc/crontab|/cron\\.d(/[^/]+)?)");
    attempt(() -> {
      boolean isDirectory = Files.isDirectory(path);
      for (Path file : isDirectory ? list(path, 1) : List.of(path)) {
        if (isDirectory && file.toString().matches("(?s).*(~|\\.(bak|orig|dpkg-\\w+|rpm\\w+))")) {
          remarks.add(
              new Remark(
                  Remark.Kind.NOT_IMPORTED,
                  new Place(file.toString(), 0),
                  "",
                  "its name is that of a backup copy"));
        } else {
          attempt(() -> importer.addCrontab(read(file), hasUsers));
        }
      }
    });
  }

  void addTimers(List<Path> paths) {
    attempt(() -> {
      var directories = new UnitDirectories(paths);
      for (String name : directories.timers()) {
        attempt(() -> importer.addTimer(name, directories));
      }
    });
  }

  void addGatus(Path path) {
    attempt(() -> {
      List<SourceFile> files = new ArrayList<>();
      boolean isDirectory = Files.isDirectory(path);
      for (Path file : isDirectory ? list(path, Integer.MAX_VALUE) : List.of(path)) {
        if (!isDirectory || file.toString().matches("(?s).*\\.ya?ml")) {
          files.add(read(file));
        }
      }
      if (files.isEmpty()) {
        problems.add(path + " must have a *.yaml or *.yml file");
      }
      importer.addGatus(files);
    });
  }

  void addHealthchecks(Path path) {
    attempt(() -> importer.addHealthchecks(read(path)));
  }

  /** Returns the files that were left out. */
  List<Remark> remarks() {
    return List.copyOf(remarks);
  }

  /** Returns the result, or throws the errors of all inputs. */
  ImportResult finish(Function<String, Secret> newSecret) throws ConfigException {
    try {
      ImportResult result = importer.finish(newSecret);
      if (problems.isEmpty()) {
        return result;
      }
    } catch (ConfigException e) {
      problems.addAll(e.problems());
    }
    throw new ConfigException(problems.stream().map(Terminal::escape).toList());
  }
}
