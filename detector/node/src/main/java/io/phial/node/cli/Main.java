package io.phial.node.cli;

import io.phial.client.NameCache;
import io.phial.common.Secret;
import io.phial.node.NodeHandle;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigException;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Version;
import io.phial.node.process.Wrapper;
import java.io.File;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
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
    System.exit(
        run(args, out, err, environment(), factory, () -> Wrapper.ofProcess(List.of(args))));
  }

  /** Some supervisors set no HOME, although the user has one. A node keeps its data there. */
  private static Map<String, String> environment() {
    Map<String, String> all = new HashMap<>(System.getenv());
    String home = System.getProperty("user.home");
    if (all.getOrDefault("HOME", "").isEmpty() && new File(home).isDirectory()) {
      all.put("HOME", home);
    }
    return all;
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
      Function<NodeConfig, NodeHandle> factory,
      Supplier<Wrapper> wrapper) {
    Map<String, Supplier<Object>> commands = commands(environment, factory, wrapper);
    List<String> words = PhialCommand.canonical(args);
    String first = words.get(0);
    if (commands.containsKey(first)) {
      // Building every subcommand would load the settings and the logging for a short query.
      commands = Map.of(first, commands.get(first));
    } else if (!first.startsWith("-")) {
      err.println(Secret.quote(PhialCommand.unknown(words, commands.keySet())));
      return MISUSED;
    }
    return assemble(commands, environment)
        .setOut(out)
        .setErr(err)
        .execute(words.toArray(String[]::new));
  }

  /** Builds the command with all its subcommands. */
  static CommandLine commandLine(
      Map<String, String> environment, Function<NodeConfig, NodeHandle> factory) {
    return assemble(commands(environment, factory, Wrapper::portable), environment);
  }

  private static Map<String, Supplier<Object>> commands(
      Map<String, String> environment,
      Function<NodeConfig, NodeHandle> factory,
      Supplier<Wrapper> wrapper) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("node", () -> new NodeCommand(environment, factory, StopSignals.ofProcess()));
    commands.put("agent", AgentCommand::new);
    commands.put("alerts", AlertsCommand::new);
    commands.put("members", MembersCommand::new);
    commands.put("format-level", FormatLevelCommand::new);
    commands.put("clients", ClientsCommand::new);
    commands.put("groups", GroupsCommand::new);
    commands.put("explain", ExplainCommand::new);
    commands.put("check", CheckCommand::new);
    commands.put("expect", ExpectCommand::new);
    commands.put("apply", ApplyCommand::new);
    commands.put("export", ExportCommand::new);
    commands.put("import", () -> new ImportCommand(environment));
    commands.put("forget", ForgetCommand::new);
    commands.put("mute", MuteCommand::new);
    commands.put("history", HistoryCommand::new);
    commands.put("watch", WatchCommand::new);
    commands.put("beat", () -> new BeatCommand(environment, StopSignals.ofProcess()));
    commands.put("run", () -> new RunJobCommand(environment, wrapper.get()));
    commands.put("backup", BackupCommand::new);
    commands.put("restore", RestoreCommand::new);
    commands.put("config", () -> new ConfigCommand(environment));
    commands.put("schema", SchemaCommand::new);
    commands.put("keygen", KeygenCommand::new);
    commands.put("token", TokenCommand::new);
    commands.put("revoke", RevokeCommand::new);
    commands.put(
        "completion", () -> new CompletionCommand(() -> commandLine(environment, factory)));
    return commands;
  }

  private static CommandLine assemble(
      Map<String, Supplier<Object>> commands, Map<String, String> environment) {
    CommandLine line = new CommandLine(new PhialCommand());
    for (Map.Entry<String, Supplier<Object>> entry : commands.entrySet()) {
      Object command = entry.getValue().get();
      if (command instanceof QueryCommand query) {
        query.use(environment);
      }
      line.addSubcommand(entry.getKey(), command);
    }
    // An argument such as @body.json belongs to the command that "run" starts.
    line.setExpandAtFiles(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setUsageHelpWidth(80)
        .setExecutionExceptionHandler(Main::failed)
        .setParameterExceptionHandler(Main::misused);
    describe(line);
    line.getSubcommands().values().forEach(Main::describe);
    return line;
  }

  private static void describe(CommandLine command) {
    if (command.getCommand() instanceof AgentCommand) {
      // The agent reads its own options, also --help.
      command.setUnmatchedOptionsArePositionalParams(true);
      return;
    }
    String version = "phial " + Version.text() + " (Java " + Runtime.version().feature() + ")";
    command.getCommandSpec().mixinStandardHelpOptions(true).version(version);
  }

  private static int failed(Exception cause, CommandLine line, CommandLine.ParseResult parsed) {
    if (cause instanceof ConfigException refused) {
      refused.problems().forEach(line.getErr()::println);
      return MISUSED;
    }
    String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    if (cause instanceof FileSystemException) {
      // Its message is often only the path.
      message = "cannot use " + message + "; check that its directory exists, and the permissions";
    }
    line.getErr().println(Secret.hideIn(message));
    return FAILED;
  }

  private static int misused(CommandLine.ParameterException cause, String[] args)
      throws InterruptedException {
    CommandLine line = cause.getCommandLine();
    String message = String.valueOf(cause.getMessage());
    if (cause instanceof CommandLine.UnmatchedArgumentException) {
      // What follows a misspelled option may be its secret.
      message = message.replaceFirst("(?s)(?<==|', ').*", Secret.MASK + "'");
      message += message.matches(".*'--token['=].*") ? "; use --token-file or PHIAL_TOKEN" : "";
    }
    List<String> wrapped = RunJobCommand.markedCommand(List.of(args));
    if (line.getCommand() instanceof RunJobCommand run && !wrapped.isEmpty()) {
      return run.runUnwatched(wrapped, message);
    }
    line.getErr().println(Secret.quote(message));
    CommandLine.UnmatchedArgumentException.printSuggestions(cause, line.getErr());
    line.getErr().println("See '" + line.getCommandSpec().qualifiedName() + " --help'.");
    return MISUSED;
  }
}
