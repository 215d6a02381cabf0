package io.phial.demo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds command lines for child JVMs with the current class path. */
public final class JavaCommand {
  /** Keeps Java from warning of Hazelcast, which has no way to run without Unsafe. */
  public static final String ALLOW_UNSAFE = "-Dsun.misc.unsafe.memory.access=allow";

  /** Options for a small, fast-starting JVM that keeps its own messages off standard output. */
  private static final List<String> SMALL =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:+DisplayVMOutputToStderr",
          "-Xss512k",
          // For Netty and SQLite. The manifest grants it only with -jar.
          "--enable-native-access=ALL-UNNAMED",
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
          // As in image/node.jvm. Without it, Netty manages memory in another way than in
          // production.
          ALLOW_UNSAFE);

  /** A heap this large implies a heavy workload, which benefits from the optimising compiler. */
  private static final int LARGE_MEGABYTES = 1_024;

  /** The Java installation that runs this JVM. */
  static final Path HOME = Path.of(System.getProperty("java.home"));

  private JavaCommand() {}

  /** A main class in a JVM with the options that a node needs. */
  public static List<String> likeNode(
      Path javaHome, List<String> jvmArgs, String main, List<String> args) {
    List<String> options = concat(List.of("-Xms48m", "-Xmx192m"), concat(OPENS, jvmArgs));
    return command(javaHome, options, main, args);
  }

  /** Any main class with this heap and these arguments. */
  public static List<String> of(String main, int heapMegabytes, List<String> args) {
    String heap = heapMegabytes + "m";
    // A heap that grows, or a large young generation, silences a load generator for 0.4 to 4 s.
    List<String> large =
        List.of("-Xmx" + heap, "-Xms" + heap, "-Xmn32m", "-XX:TieredStopAtLevel=4");
    return command(
        HOME, heapMegabytes >= LARGE_MEGABYTES ? large : List.of("-Xmx" + heap), main, args);
  }

  private static List<String> command(
      Path home, List<String> options, String main, List<String> args) {
    List<String> command = concat(List.of(home.resolve("bin/java").toString()), SMALL);
    command.addAll(options);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main));
    return concat(command, args);
  }

  private static List<String> concat(List<String> first, List<String> second) {
    List<String> all = new ArrayList<>(first);
    all.addAll(second);
    return all;
  }
}
