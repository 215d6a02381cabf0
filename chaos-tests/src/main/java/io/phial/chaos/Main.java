package io.phial.chaos;

import io.phial.chaos.benchmark.cost.CostCommand;
import io.phial.chaos.benchmark.qos.QosCommand;
import io.phial.chaos.benchmark.qos.RecordCommand;
import io.phial.chaos.checker.real.CheckCommand;
import io.phial.chaos.checker.real.SoakCommand;
import io.phial.chaos.claims.runner.ProveCommand;
import io.phial.chaos.load.BenchCommand;
import io.phial.chaos.scenario.CompareCommand;
import io.phial.chaos.simulator.SimCommand;
import io.phial.client.NameCache;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.ParameterException;

/** The program {@code phial-chaos}. */
@Command(
    name = "phial-chaos",
    description = "Tests Phial's claims with real processes and sockets, and in virtual time.",
    mixinStandardHelpOptions = true,
    versionProvider = Main.Version.class,
    subcommands = {
      BenchCommand.class,
      CheckCommand.class,
      CompareCommand.class,
      CostCommand.class,
      HealCommand.class,
      ProveCommand.class,
      QosCommand.class,
      RecordCommand.class,
      RunCommand.class,
      SimCommand.class,
      SoakCommand.class
    })
public final class Main {
  private Main() {}

  /** The version that the build wrote into the jar. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"phial-chaos " + number()};
    }

    static String number() {
      String version = Main.class.getPackage().getImplementationVersion();
      return version == null ? "(not from a jar)" : version;
    }
  }

  /** Runs the program and ends the JVM with its exit code. */
  public static void main(String[] args) {
    // Libraries format their messages in the default locale.
    Locale.setDefault(Locale.ROOT);
    NameCache.shorten();
    System.exit(commandLine().execute(args));
  }

  /** Returns the program, to run it without ending the JVM. */
  public static CommandLine commandLine() {
    CommandLine line = new CommandLine(new Main()).setCaseInsensitiveEnumValuesAllowed(true);
    // Without a subcommand there is nothing to do, which is bad usage.
    line.setExecutionStrategy(parsed -> {
      if (parsed.subcommand() == null
          && !parsed.isUsageHelpRequested()
          && !parsed.isVersionHelpRequested()) {
        throw new ParameterException(line, "a command is missing");
      }
      return new CommandLine.RunLast().execute(parsed);
    });
    return line;
  }
}
