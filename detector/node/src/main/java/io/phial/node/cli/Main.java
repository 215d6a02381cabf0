package io.phial.node.cli;

import io.phial.client.NameCache;
import io.phial.core.Secret;
import io.phial.node.NodeHandle;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigException;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Version;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine;

/** The {@code phial} command. */
public final class Main {
  /** Exit code for success. */
  static final int OK = 0;

  /** Exit code for a run-time failure. */
  static final int FAILED = 1;

  /** Exit code for invalid usage or configuration. */
  static final int MISUSED = 2;

  private static final String PARALLELISM = "java.util.concurrent.ForkJoinPool.common.parallelism";

  private static final String TASKS_MILLIS = "io.netty.eventLoop.maxTaskProcessingQuantumMs";

  private Main() {}

  /** Runs a command and ends the process with its exit code. */
  public static void main(String[] args) {
    main(args, config -> new PhialNode(config, Version.text()));
  }

  /** Runs a command with a custom node factory, then exits. */
  static void main(String[] args, Function<NodeConfig, NodeHandle> factory) {
    // Libraries format their messages in the default locale.
    Locale.setDefault(Locale.ROOT);
    widenCommonPool();
    NameCache.shorten();
    lookAtSocketsOften();
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    System.exit(run(args, out, err, System.getenv(), factory));
  }

  /**
   * Gives the JDK's common pool at least two threads, unless the user set its size. With one or two
   * processors the pool has one thread, and Hazelcast then starts a new thread for every
   * asynchronous completion (measured: 28 to 40 times slower). Call before the pool is first used.
   */
  static void widenCommonPool() {
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() - 1);
    System.getProperties().putIfAbsent(PARALLELISM, Integer.toString(threads));
  }

  /**
   * Makes Netty's event loops poll their sockets after 100 ms of tasks (the minimum) instead of 1
   * s, unless the user set a value. Call before the first event loop starts.
   */
  static void lookAtSocketsOften() {
    System.getProperties().putIfAbsent(TASKS_MILLIS, "100");
  }

  /** Runs a command in this process. */
  static int run(
      String[] args,
      PrintWriter out,
      PrintWriter err,
      Map<String, String> environment,
      Function<NodeConfig, NodeHandle> factory) {
    Map<String, Supplier<Object>> commands = commands(environment, factory);
    // Building every subcommand would load the settings and the logging for a short query.
    if (args.length > 0 && commands.containsKey(args[0])) {
      commands = Map.of(args[0], commands.get(args[0]));
    }
    return assemble(commands).setOut(out).setErr(err).execute(args);
  }

  /** Builds the command with all its subcommands. */
  static CommandLine commandLine(
      Map<String, String> environment, Function<NodeConfig, NodeHandle> factory) {
    return assemble(commands(environment, factory));
  }

  private static Map<String, Supplier<Object>> commands(
      Map<String, String> environment, Function<NodeConfig, NodeHandle> factory) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("node", () -> new NodeCommand(environment, factory, StopSignals.ofProcess()));
    commands.put("agent", AgentCommand::new);
    commands.put("alerts", () -> new AlertsCommand(environment));
    commands.put("members", () -> new MembersCommand(environment));
    commands.put("format-level", () -> new FormatLevelCommand(environment));
    commands.put("clients", () -> new ClientsCommand(environment));
    commands.put("groups", () -> new GroupsCommand(environment));
    commands.put("explain", () -> new ExplainCommand(environment));
    commands.put("check", () -> new CheckCommand(environment));
    commands.put("expect", () -> new ExpectCommand(environment));
    commands.put("forget", () -> new ForgetCommand(environment));
    commands.put("mute", () -> new MuteCommand(environment));
    commands.put("watch", () -> new WatchCommand(environment));
    commands.put("beat", () -> new BeatCommand(environment, StopSignals.ofProcess()));
    commands.put("run", () -> new RunCommand(environment, StopSignals.ofProcess()));
    commands.put("config", () -> new ConfigCommand(environment));
    commands.put("keygen", KeygenCommand::new);
    commands.put("token", TokenCommand::new);
    commands.put("plan", PlanCommand::new);
    commands.put(
        "completion", () -> new CompletionCommand(() -> commandLine(environment, factory)));
    return commands;
  }

  private static CommandLine assemble(Map<String, Supplier<Object>> commands) {
    CommandLine line = new CommandLine(new PhialCommand());
    commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
    // An argument such as @body.json belongs to the command that "run" starts.
    line.setExpandAtFiles(false)
        .setUsageHelpWidth(80)
        .setExecutionExceptionHandler(Main::failed)
        .setParameterExceptionHandler(Main::misused);
    describe(line);
    line.getSubcommands().values().forEach(Main::describe);
    return line;
  }

  private static void describe(CommandLine command) {
    String version = "phial " + Version.text() + " (Java " + Runtime.version().feature() + ")";
    command.getCommandSpec().mixinStandardHelpOptions(true).version(version);
  }

  private static int failed(Exception cause, CommandLine line, CommandLine.ParseResult parsed) {
    if (cause instanceof ConfigException refused) {
      refused.problems().forEach(line.getErr()::println);
      return MISUSED;
    }
    line.getErr()
        .println(Secret.hideIn(cause.getMessage() == null ? cause.toString() : cause.getMessage()));
    return FAILED;
  }

  private static int misused(CommandLine.ParameterException cause, String[] args) {
    CommandLine line = cause.getCommandLine();
    String message = cause.getMessage();
    if (cause instanceof CommandLine.UnmatchedArgumentException) {
      // What follows a misspelled option may be its secret.
      message = message.replaceFirst("(?s)(?<==|', ').*", Secret.MASK + "'");
      message += message.matches(".*'--token['=].*") ? "; use --token-file or PHIAL_TOKEN" : "";
    }
    line.getErr().println(Secret.quote(message));
    CommandLine.UnmatchedArgumentException.printSuggestions(cause, line.getErr());
    line.getErr().println("See '" + line.getCommandSpec().qualifiedName() + " --help'.");
    return MISUSED;
  }
}
