package io.phial.demo;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Builds command lines for child JVMs with the current class path. */
public final class JavaCommand {
  /** Options for a small, fast-starting JVM that keeps its own messages off standard output. */
  private static final List<String> SMALL =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:+DisplayVMOutputToStderr",
          "-Xss512k",
          "-Djava.util.concurrent.ForkJoinPool.common.parallelism=2");

  /** Module access for Hazelcast and Netty. The manifest grants it only with -jar. */
  private static final List<String> OPENS =
      List.of(
          "--add-modules=java.se",
          "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.management/sun.management=ALL-UNNAMED",
          "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED",
          "--enable-native-access=ALL-UNNAMED");

  /** A heap this large implies a heavy workload, which benefits from the optimising compiler. */
  private static final int LARGE_MEGABYTES = 1_024;

  private static final String NODE_MAIN = "io.phial.node.cli.Main";

  private JavaCommand() {}

  /**
   * Puts options for a quicker start before these. They skip the verification of classes, which
   * come from the demo's own jar. Not for measurements.
   */
  static List<String> withQuickStart(List<String> jvmArgs) {
    List<String> all =
        new ArrayList<>(
            List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
    all.addAll(jvmArgs);
    return all;
  }

  /** {@code phial node} with these arguments. */
  public static List<String> node(Path javaHome, List<String> jvmArgs, List<String> args) {
    List<String> all = new ArrayList<>(List.of("node"));
    all.addAll(args);
    return likeNode(javaHome, jvmArgs, NODE_MAIN, all);
  }

  /** Another main class with these arguments, in a JVM like that of a node. */
  public static List<String> likeNode(
      Path javaHome, List<String> jvmArgs, String main, List<String> args) {
    List<String> command = new ArrayList<>();
    command.add(program(javaHome));
    command.addAll(SMALL);
    command.addAll(List.of("-Xms48m", "-Xmx192m"));
    command.addAll(OPENS);
    command.addAll(jvmArgs);
    command.addAll(List.of("-cp", classPath(), main));
    command.addAll(args);
    return command;
  }

  /** Any main class with this heap and these arguments. */
  public static List<String> of(String main, int heapMegabytes, List<String> args) {
    List<String> command = new ArrayList<>();
    command.add(program(Path.of(System.getProperty("java.home"))));
    command.addAll(SMALL);
    command.add("-Xmx" + heapMegabytes + "m");
    if (heapMegabytes >= LARGE_MEGABYTES) {
      command.add("-XX:TieredStopAtLevel=4");
    }
    command.addAll(List.of("-cp", classPath(), main));
    command.addAll(args);
    return command;
  }

  private static String program(Path javaHome) {
    return javaHome.resolve("bin").resolve("java").toString();
  }

  private static String classPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty())
        .map(entry -> Path.of(entry).toAbsolutePath().toString())
        .collect(Collectors.joining(File.pathSeparator));
  }
}
