package io.phial.node.cli;

import io.phial.node.config.ConfigException;
import io.phial.node.importer.SourceFile;
import io.phial.node.importer.UnitFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The timers that the user has named, and the directories that complete them. Blocks. */
final class UnitDirectories implements UnitFiles {
  /** The system's, in the order of systemd.unit(5). One of them brings in all the others. */
  private static final List<Path> STANDARD =
      Stream.of("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
          .map(it -> Path.of(it, "systemd/system"))
          .toList();

  private final Set<Path> directories = new LinkedHashSet<>();
  private final Set<String> timers = new TreeSet<>();
  private final Set<String> enabled = new HashSet<>();

  UnitDirectories(List<Path> paths) throws ConfigException {
    List<Path> files = new ArrayList<>();
    for (Path path : paths) {
      boolean isDirectory = Files.isDirectory(path);
      Path directory = isDirectory ? path : path.resolveSibling("");
      directories.addAll(
          STANDARD.contains(directory.toAbsolutePath().normalize())
              ? STANDARD
              : List.of(directory));
      List<Path> own = isDirectory ? timersIn(path) : List.of(path);
      if (own.isEmpty() || !isTimer(own.getFirst())) {
        throw new ConfigException(
            List.of(path + " must be a *.timer file, or a directory with one"));
      } else if (Files.notExists(path) && !path.toString().contains("@")) {
        throw new ConfigException(List.of(path + " does not exist"));
      }
      files.addAll(own);
    }
    for (Path file : files) {
      timers.add(String.valueOf(file.getFileName()));
      addTargetOf(file);
    }
    // A template needs no remark if one of its instances is there.
    List.copyOf(timers).stream()
        .filter(name -> name.matches(".*@.+\\.timer"))
        .forEach(name -> timers.remove(name.replaceFirst("@.*", "@.timer")));
    for (Path directory : directories) {
      if (Files.isDirectory(directory)) {
        timersIn(directory).stream()
            .filter(UnitDirectories::isWanted)
            .forEach(it -> enabled.add(String.valueOf(it.getFileName())));
      }
    }
  }

  private static boolean isTimer(Path file) {
    return file.toString().endsWith(".timer");
  }

  private static boolean isWanted(Path file) {
    return String.valueOf(file.getParent()).endsWith(".wants");
  }

  /** The instances of a template exist only as the links that enable them. */
  private static List<Path> timersIn(Path directory) throws ConfigException {
    return ImportInputs.list(directory, 2).stream()
        .filter(it -> isTimer(it) && (directory.relativize(it).getNameCount() == 1 || isWanted(it)))
        .toList();
  }

  /** The service of a linked timer lies beside the link's target. */
  private void addTargetOf(Path file) throws ConfigException {
    try {
      if (Files.isSymbolicLink(file) && Files.isRegularFile(file)) {
        directories.add(file.toRealPath().resolveSibling(""));
      }
    } catch (IOException e) {
      throw ImportInputs.unreadable(file, e);
    }
  }

  Set<String> timers() {
    return timers;
  }

  @Override
  public @Nullable SourceFile unit(String name) throws ConfigException {
    for (Path directory : directories) {
      if (Files.exists(directory.resolve(name))) {
        return ImportInputs.read(directory.resolve(name));
      }
    }
    return null;
  }

  @Override
  public List<SourceFile> dropIns(List<String> subdirectories) throws ConfigException {
    Map<String, SourceFile> byName = new TreeMap<>();
    for (Path directory : directories) {
      for (Path subdirectory :
          subdirectories.stream().map(directory::resolve).filter(Files::isDirectory).toList()) {
        for (Path file : ImportInputs.list(subdirectory, 1)) {
          if (file.toString().endsWith(".conf")) {
            byName.putIfAbsent(String.valueOf(file.getFileName()), ImportInputs.read(file));
          }
        }
      }
    }
    return List.copyOf(byName.values());
  }

  @Override
  public boolean isDisabled(String name) {
    return !enabled.isEmpty() && !enabled.contains(name);
  }
}
