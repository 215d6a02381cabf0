package io.phial.node.cli;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatus;
import io.phial.client.Phial;
import io.phial.client.access.AccessErrorText;
import io.phial.client.access.DaemonThreads;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.PortKind;
import io.phial.common.AddressCharacterException;
import io.phial.node.config.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of the commands that act as a client. */
final class ClientOptions {
  /** A job waits this long at most before it starts. */
  private static final long ASK_MILLIS_MAX = 1_000;

  @Mixin private NodeOption nodes;
  private boolean usesHttp;

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      description =
          "Be DEAD when a heartbeat or a run is this late (default: phi decides; for a job, half its interval, and at most 1h with a cron expression).")
  private @Nullable String grace;

  @Option(
      names = "--machine",
      paramLabel = "NAME",
      description =
          "The host that this runs on, as one word of ASCII. Alerts carry it as a label (default: none).")
  private @Nullable String machine;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Mixin private CredentialOptions access;

  ClientOptions(Map<String, String> environment) {
    nodes = new NodeOption(environment);
    access = new CredentialOptions(environment);
  }

  /**
   * Gives these options to the builder and takes the last step. Invalid values are usage errors.
   */
  <T> T start(Phial.Builder builder, Function<Phial.Builder, T> last) {
    try {
      if (usesHttp) {
        builder.nodes(nodes.nodes().apis().toArray(String[]::new));
      } else {
        GivenNodes given = nodes.nodes();
        given.applyTo(builder).nodes(given.beats().toArray(String[]::new));
      }
    } catch (IllegalArgumentException e) {
      throw nodes.misuse(spec.commandLine(), e);
    }
    access.credentials(spec.commandLine()).applyTo(builder);
    try {
      if (grace != null) {
        builder.grace(duration("--grace", grace));
      }
      if (machine != null) {
        builder.machine(machine);
      }
      return last.apply(builder);
    } catch (IllegalArgumentException e) {
      // The message starts with the name of the value, which is not an option of every command.
      String message = String.valueOf(e.getMessage());
      boolean isOption = spec.findOption("--" + message.split(" ", 2)[0]) != null;
      throw new ParameterException(spec.commandLine(), (isOption ? "--" : "") + message, e);
    }
  }

  /**
   * Reports over HTTP if the addresses allow it, and returns whether they may. It waits briefly for
   * a single port to say what it is. If that says nothing, the client finds out later.
   */
  boolean useHttp() {
    GivenNodes given;
    try {
      given = nodes.nodes();
    } catch (IllegalArgumentException _) {
      return true; // The start names the mistake.
    }
    List<Endpoint> ports = given.eitherPorts();
    boolean isKnown =
        ports.isEmpty()
            || CompletableFuture.supplyAsync(
                    () -> ports.stream().anyMatch(port -> given.ask(port) != PortKind.UNKNOWN),
                    task -> DaemonThreads.start("phial-ports", task))
                .completeOnTimeout(false, ASK_MILLIS_MAX, TimeUnit.MILLISECONDS)
                .join();
    usesHttp = isKnown && given.hasApis();
    return given.hasApis();
  }

  Duration duration(String option, String text) {
    return read(option, "a duration such as 500ms", text, Durations::parse);
  }

  <T> T read(String option, String bound, String text, Function<String, T> reader) {
    try {
      return reader.apply(text);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(
          spec.commandLine(),
          option + " must be " + bound + ", was " + text + AddressCharacterException.hint(e),
          e);
    }
  }

  static String problem(ConnectionStatus status) {
    String problem =
        status.problem().isEmpty() ? "no answer from " + status.node() : status.problem();
    return Terminal.escape(AccessErrorText.withAdvice(problem));
  }
}
