package io.phial.node.cli;

import io.phial.common.DurationText;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PerformanceForecast;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Estimates the performance of a cluster with the given settings. */
@Command(
    name = "plan",
    description = {
      "Estimate how a cluster will perform with the given settings.",
      "Prints the time to detect a hung node, false alarms per year and traffic per node."
    })
final class PlanCommand implements Callable<Integer> {
  private final Map<String, String> flags = new LinkedHashMap<>();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      required = true,
      description = "Number of nodes, at least 2.")
  private int nodes;

  @Option(
      names = "--loss",
      paramLabel = "SHARE",
      description = "Packet loss from 0 to 50%%, written as 1%% or 0.01 (default: 0).")
  private String loss = "0";

  @Mixin private OutputOptions output = new OutputOptions();

  @Spec private CommandSpec spec;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      description = "Time between two beats, such as 500ms (member.interval).")
  void interval(String value) {
    flags.put("member.interval", value);
  }

  @Option(
      names = "--set",
      paramLabel = "OPTION=VALUE",
      description = "Any other setting by its name, such as --set member.observers=4.")
  void set(Map<String, String> values) {
    flags.putAll(values);
  }

  @Override
  public Integer call() throws ConfigException {
    GossipOptions options =
        CoreOptionsMapper.member(ConfigLoader.load(null, Map.of(), flags).config());
    double share = share(loss);
    PerformanceForecast plan;
    try {
      plan = PerformanceForecast.of(nodes, options, share, new SplittableRandom(1));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--" + e.getMessage(), e);
    }
    output.print(data(plan, options, share), table(plan)::render);
    return Main.OK;
  }

  private double share(String text) {
    try {
      return text.endsWith("%")
          ? Double.parseDouble(text.substring(0, text.length() - 1)) / 100
          : Double.parseDouble(text);
    } catch (NumberFormatException e) {
      throw new ParameterException(
          spec.commandLine(), "--loss must be a share such as 1% or 0.01, was " + text, e);
    }
  }

  private static TextTable table(PerformanceForecast plan) {
    TextTable table = new TextTable("WHAT", "EXPECTED");
    table.row("a hung node is UNREACHABLE after", duration(plan.expectedUnreachableMillis()));
    table.row("a hung node is DEAD after", duration(plan.expectedDeadMillis()));
    table.row("brief false suspicions per year", rare(plan.mistakesPerYear()));
    table.row("false UNREACHABLE per year, at most", rare(plan.unreachablePerYearMax()));
    table.row(
        "bytes per second per node",
        String.format(Locale.ROOT, "%.0f", plan.bytesPerSecondPerNode()));
    return table;
  }

  private static String duration(double millis) {
    return Double.isFinite(millis) ? DurationText.rounded((long) (millis * 1e6)) : "never";
  }

  private static String rare(double number) {
    return String.format(Locale.ROOT, "%.3g", number);
  }

  private Fields data(PerformanceForecast plan, GossipOptions options, double share) {
    Map<String, @Nullable Object> all = new LinkedHashMap<>();
    all.put("nodes", nodes);
    all.put("intervalMs", options.intervalNanos() / 1e6);
    all.put("loss", share);
    all.put("unreachableMs", finite(plan.expectedUnreachableMillis()));
    all.put("deadMs", finite(plan.expectedDeadMillis()));
    all.put("mistakesPerYear", plan.mistakesPerYear());
    all.put("unreachablePerYearMax", plan.unreachablePerYearMax());
    all.put("bytesPerSecondPerNode", plan.bytesPerSecondPerNode());
    return new Fields(all);
  }

  /** Maps infinity, which JSON cannot represent, to null. */
  private static @Nullable Double finite(double value) {
    return Double.isFinite(value) ? (Double) value : null;
  }
}
