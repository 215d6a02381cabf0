package io.phial.node.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What this process got from its caller, and the command must get in turn. See proc(5).
 *
 * <p>The launcher's shell changes the environment, and Java changes the signals. So the launcher
 * records both first, in two variables. Texts here are <em>raw</em>: they have one character for
 * each byte, because arguments and variables need not be valid in any encoding.
 *
 * @param arguments as Java has decoded them
 * @param rawArguments the same arguments
 * @param rawEnvironment entries of the form {@code NAME=value}
 * @param ignoredSignals bit 0 stands for signal 1
 */
record Inheritance(
    List<String> arguments,
    List<String> rawArguments,
    List<String> rawEnvironment,
    Set<Integer> descriptors,
    long ignoredSignals,
    long blockedSignals) {

  static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final String ENVIRONMENT = "PHIAL_CALLER_ENVIRON";
  private static final String STATUS = "PHIAL_CALLER_STATUS";

  static boolean isReadable() {
    return Files.isDirectory(DESCRIPTORS);
  }

  static Inheritance read(List<String> arguments) {
    Set<Integer> descriptors = inheritedDescriptors();
    List<String> line = entries(own("cmdline"));
    String environment = System.getenv(ENVIRONMENT);
    String status = System.getenv(STATUS);
    return new Inheritance(
        arguments,
        line.subList(line.size() - arguments.size(), line.size()),
        entries(
            environment == null
                ? own("environ")
                : new String(Base64.getMimeDecoder().decode(environment), ISO_8859_1)),
        descriptors,
        signals(status == null ? own("status") : status, "SigIgn:"),
        status == null ? 0 : signals(status, "SigBlk:"));
  }

  /** Returns the raw form of some of the arguments. */
  List<String> raw(List<String> words) {
    List<String> raw = new ArrayList<>();
    int at = arguments.size();
    for (String word : words.reversed()) {
      at = arguments.subList(0, at).lastIndexOf(word);
      raw.addFirst(rawArguments.get(at));
    }
    return raw;
  }

  /** Returns the raw environment, in its order, without the variables that are withheld. */
  List<String> rawEnvironmentWithout(Consumer<Map<String, String>> withhold) {
    Map<String, String> kept = new HashMap<>();
    rawEnvironment.forEach(entry -> kept.put(name(entry), entry.substring(entry.indexOf('=') + 1)));
    kept.remove(STATUS);
    withhold.accept(kept);
    return rawEnvironment.stream().filter(entry -> kept.containsKey(name(entry))).toList();
  }

  /** Returns the descriptors that are open now. The one for this listing is among them. */
  static Stream<Integer> openDescriptors() {
    return Stream.of(Objects.requireNonNull(DESCRIPTORS.toFile().list())).map(Integer::valueOf);
  }

  // So far, Java has opened only its own code.
  private static Set<Integer> inheritedDescriptors() {
    Set<Path> code = new HashSet<>();
    String modules = System.getProperty("java.home") + "/lib/modules";
    for (String file : (modules + ":" + System.getProperty("java.class.path")).split(":", -1)) {
      try {
        code.add(new File(file).getCanonicalFile().toPath());
      } catch (IOException e) {
        // Then Java has not opened it either.
      }
    }
    return openDescriptors()
        .filter(number -> isOpenExceptTo(number, code))
        .collect(Collectors.toUnmodifiableSet());
  }

  private static boolean isOpenExceptTo(int descriptor, Set<Path> excluded) {
    try {
      return !excluded.contains(Files.readSymbolicLink(DESCRIPTORS.resolve("" + descriptor)));
    } catch (IOException closed) {
      return false;
    }
  }

  private static long signals(String status, String field) {
    return status
        .lines()
        .filter(line -> line.startsWith(field))
        .mapToLong(line -> Long.parseUnsignedLong(line.substring(field.length()).strip(), 16))
        .sum();
  }

  private static String own(String file) {
    try {
      return Files.readString(Path.of("/proc/self", file), ISO_8859_1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // A zero byte follows each entry.
  private static List<String> entries(String text) {
    List<String> parts = List.of(text.split("\0", -1));
    return parts.subList(0, parts.size() - 1);
  }

  private static String name(String entry) {
    return entry.split("=", 2)[0];
  }
}
