package io.phial.node.cli;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that asks a running node over its HTTP API. */
abstract class QueryCommand implements Callable<Integer> {
  @Mixin ApiOptions api;
  @Mixin OutputOptions output = new OutputOptions();
  @Spec CommandSpec spec;
  private SchedulerZone zones = new SchedulerZone(Map.of());

  /** Takes the node and the credentials from these variables. Call before picocli reads it. */
  final void use(Map<String, String> environment) {
    api = new ApiOptions(environment);
    zones = new SchedulerZone(environment);
  }

  /** Ends the command as misused unless the condition holds. */
  final void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  /**
   * Times without a zone mean UTC everywhere. On a machine in another zone, that is likely a slip.
   */
  final void requireClearZone(String times, String zone) {
    ZoneId shown = ZoneId.systemDefault();
    ZoneId machine = ZoneId.of(zones.ofMachine());
    ZoneId own = machine.normalized().equals(ZoneOffset.UTC) ? shown : machine;
    require(
        times.isEmpty()
            || !zone.isEmpty()
            || own.normalized().equals(ZoneOffset.UTC)
            || times.matches(".*\\s(UTC|[A-Za-z]+/\\S+)|@every .*"),
        "give --tz " + own.getId() + " for this machine's time zone, or --tz UTC");
  }
}
