package io.phial.agent;

import io.phial.client.Phial;
import io.phial.client.access.Credentials;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.NodeList;
import io.phial.common.AddressCharacterException;
import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.protocol.BeatLine;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ProtocolTimes;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of an agent. Immutable.
 *
 * @param nodes 1 to 64 cluster nodes
 * @param group the program's peer group; may be empty
 * @param name the program's name
 * @param profile the profile whose thresholds apply; empty for none
 * @param zone its failure domain; may be empty
 * @param machine the host that it runs on; may be empty
 * @param address where its peers can call it; may be empty
 * @param interval the promised time between beats
 * @param httpPort the port for HTTP checks; 0 for none
 * @param httpPath begins with a slash
 * @param tcpPort the port for TCP checks; 0 for none
 * @param probe how these checks call the program
 * @param process the base name of the watched process; empty for none
 * @param timeout the timeout of one check
 * @param failures how many failed checks in a row make the program DEAD
 * @param refusedIsGone whether a refused connection means that the program is gone
 * @param startLimit how long the program may take to pass its first check
 * @param exitWait how long to wait for the pod to end before reporting an exit as a crash
 * @param ejects whether the agent takes part in the readiness of its pod
 * @param readiness the probe that then applies unless the nodes overrule it
 * @param payload sent with the first beat; may be empty
 * @param port of the local API
 * @param users who may call it
 * @param healthBind numeric address of the health port
 * @param healthPort 0 for none
 * @param poll the time between background queries for the program's own group
 * @param endingFile what the {@link PreStopHook} writes; empty unless the agent is a sidecar
 * @param isJob whether its pod runs to completion, as that of a Job does
 * @param credentials the token and the trusted certificates
 */
record AgentConfig(
    GivenNodes nodes,
    String group,
    String name,
    String profile,
    String zone,
    String machine,
    String address,
    Duration interval,
    int httpPort,
    String httpPath,
    int tcpPort,
    PodProbe probe,
    String process,
    Duration timeout,
    int failures,
    boolean refusedIsGone,
    Duration startLimit,
    Duration exitWait,
    boolean ejects,
    PodReadiness readiness,
    String payload,
    int port,
    LocalUsers users,
    String healthBind,
    int healthPort,
    Duration poll,
    String endingFile,
    boolean isJob,
    Credentials credentials) {
  private static final String TOKEN = AgentOption.PREFIX + "TOKEN";
  private static final Pattern HTTP = Pattern.compile("(\\d{1,5})(/[!-~]{0,4000})?");

  private static final Duration TIMEOUT_MAX_UNSAID = Duration.ofSeconds(1);

  private static final Pattern ADDRESS = Pattern.compile("[0-9.]{7,15}|[0-9A-Fa-f:.]{2,45}");

  /** Lists all invalid settings. */
  static final class Refused extends Exception {
    private final List<String> problems;
    private final transient AgentConfig rest;

    Refused(List<String> problems, AgentConfig rest) {
      super(Secret.quote(String.join("; ", problems)));
      this.problems = problems.stream().map(Secret::quote).toList();
      this.rest = rest;
    }

    /** Returns the settings with harmless substitutes for invalid values. */
    AgentConfig rest() {
      return rest;
    }

    List<String> problems() {
      return problems;
    }
  }

  /** Returns the client id. */
  String id() {
    return group.isEmpty() ? name : group + "/" + name;
  }

  /** Flags win over the environment, which wins over defaults. */
  static AgentConfig load(List<String> flags, Map<String, String> variables) throws Refused {
    Map<String, String> environment = withCommonVariables(variables);
    List<String> problems = new ArrayList<>();
    Map<AgentOption, String> texts = texts(flags, environment, problems);
    PodProbe probe = PodProbe.NONE;
    if (environment.containsKey(PreStopHook.VARIABLE)
        || environment.containsKey(PodIdentity.MACHINE)) {
      probe = PodProbe.complete(texts, environment, problems);
      PodIdentity.complete(texts, environment, problems);
    }
    AgentConfig config = new Reader(texts, problems).read(environment, probe);
    boolean hasPort = config.httpPort() != 0 || config.tcpPort() != 0;
    if (config.ejects() && (!hasPort || config.healthPort() == 0)) {
      problems.add("--eject needs --http or --tcp, and --health-port");
    }
    if (!problems.isEmpty()) {
      throw new Refused(problems, config);
    }
    return config;
  }

  /** Adds the nodes, token and CA file of the other commands, unless the agent has its own. */
  private static Map<String, String> withCommonVariables(Map<String, String> given) {
    Map<String, String> all = new HashMap<>(given);
    all.putIfAbsent(AgentOption.NODES.environmentName(), given.getOrDefault("PHIAL_NODE", ""));
    for (String name :
        given.containsKey(TOKEN) ? List.of("CA_FILE") : List.of("CA_FILE", "TOKEN", "TOKEN_FILE")) {
      all.putIfAbsent(AgentOption.PREFIX + name, given.getOrDefault("PHIAL_" + name, ""));
    }
    return all;
  }

  private static Map<AgentOption, String> texts(
      List<String> flags, Map<String, String> environment, List<String> problems) {
    Map<AgentOption, String> texts = new EnumMap<>(AgentOption.class);
    for (AgentOption option : AgentOption.values()) {
      String given = environment.get(option.environmentName());
      texts.put(option, given == null || given.isBlank() ? option.defaultText() : given.strip());
    }
    for (int i = 0; i < flags.size(); i++) {
      String flag = flags.get(i);
      int equals = flag.indexOf('=');
      String name =
          (equals < 0 ? flag : flag.substring(0, equals)).replaceFirst("^--nodes$", "--node");
      Optional<AgentOption> option =
          Arrays.stream(AgentOption.values()).filter(o -> o.flag().equals(name)).findFirst();
      if (name.equals("--token")) {
        problems.add("use --token-file or " + TOKEN + ", because other users can see flags");
        i += equals < 0 ? 1 : 0;
      } else if (option.isEmpty()) {
        problems.add("unknown flag " + name + "; --help lists them all");
        i += equals < 0 && i + 1 < flags.size() && !flags.get(i + 1).startsWith("-") ? 1 : 0;
      } else if (equals < 0 && i + 1 == flags.size()) {
        problems.add(name + " needs a value");
      } else {
        String text = equals < 0 ? flags.get(++i) : flag.substring(equals + 1);
        if (option.get() == AgentOption.HTTP && text.contains("?")) {
          problems.add("use PHIAL_AGENT_HTTP for a query, because other users can see flags");
        } else {
          texts.put(option.get(), text);
        }
      }
    }
    return texts;
  }

  /** Parses option values and collects errors. */
  private record Reader(Map<AgentOption, String> texts, List<String> problems) {
    AgentConfig read(Map<String, String> environment, PodProbe probe) {
      String host = environment.getOrDefault("HOSTNAME", "");
      String name = text(AgentOption.NAME).isEmpty() ? host : text(AgentOption.NAME);
      String group = text(AgentOption.GROUP);
      String id = group.isEmpty() ? name : group + "/" + name;
      if (!ClientIds.isValid(id)) {
        problems.add("--group and --name must form an id, which " + ClientIds.problem(id));
      }
      Matcher http = HTTP.matcher(text(AgentOption.HTTP));
      boolean isHttp = http.matches();
      if (!isHttp && !text(AgentOption.HTTP).isEmpty()) {
        refuse(AgentOption.HTTP, "PORT/PATH");
      }
      Duration interval = duration(AgentOption.INTERVAL, "100ms", "1h");
      Credentials credentials = credentials(environment);
      return new AgentConfig(
          nodes(),
          group,
          name,
          optional(AgentOption.PROFILE, "1 to 16 of a-z, 0-9 and -", ClientTraits::isProfile),
          optional(AgentOption.ZONE, "1 to 64 of A-Z, a-z, 0-9 and . _ -", ClientTraits::isZone),
          optional(AgentOption.MACHINE, "1 to 64 of A-Z, a-z, 0-9 and . _ -", ClientTraits::isZone),
          optional(AgentOption.ADDRESS, ClientTraits.ADDRESS_RULE, ClientTraits::isAddress),
          interval,
          isHttp ? number(AgentOption.HTTP, http.group(1), 1, 65535) : 0,
          isHttp && http.group(2) != null ? http.group(2) : "/",
          text(AgentOption.TCP).isEmpty()
              ? 0
              : number(AgentOption.TCP, text(AgentOption.TCP), 1, 65535),
          probe,
          text(AgentOption.PROCESS),
          probe.host().isEmpty()
              ? timeout(interval)
              : duration(AgentOption.TIMEOUT, "10ms", PodProbe.TIMEOUT_SECONDS_MAX + "s"),
          number(AgentOption.FAILURES, text(AgentOption.FAILURES), 1, CheckResults.FAILURES_MAX),
          of(AgentOption.REFUSED, "gone or silent", Reader::gone, true),
          startLimit(interval),
          exitWait(environment),
          valid(AgentOption.EJECT, "true or false", List.of("true", "false")::contains)
              .equals("true"),
          PodReadiness.of(environment, problems),
          optional(
              AgentOption.PAYLOAD,
              "at most 64 bytes of printable UTF-8 without spaces",
              BeatLine::isPayload),
          ownPort(AgentOption.PORT),
          users(environment, credentials),
          valid(AgentOption.HEALTH_BIND, "a numeric address", ADDRESS.asMatchPredicate()),
          ownPort(AgentOption.HEALTH_PORT),
          duration(AgentOption.POLL, "100ms", "1m"),
          environment.getOrDefault(PreStopHook.VARIABLE, ""),
          isJob(environment),
          credentials);
    }

    private GivenNodes nodes() {
      try {
        GivenNodes nodes = GivenNodes.parse(text(AgentOption.NODES));
        // Both refuse a list with and without TLS, in which a failover would drop the encryption.
        var _ = NodeList.ofApis(nodes.apis());
        var _ = Phial.builder().nodes(nodes.beats().toArray(String[]::new));
        return nodes;
      } catch (IllegalArgumentException e) {
        problems.add("--node " + String.valueOf(e.getMessage()).replaceFirst("^nodes ", ""));
        return GivenNodes.NONE;
      }
    }

    // The containers of a pod often have different users. Without a token, the agent has no right
    // that its callers lack.
    private LocalUsers users(Map<String, String> environment, Credentials credentials) {
      boolean isInPod =
          environment.containsKey("KUBERNETES_SERVICE_HOST")
              || environment.containsKey(PreStopHook.VARIABLE);
      return text(AgentOption.USERS).isEmpty() && (isInPod || !credentials.hasToken())
          ? LocalUsers.ALL
          : of(AgentOption.USERS, "* or users of this machine", LocalUsers::parse, LocalUsers.ALL);
    }

    private Credentials credentials(Map<String, String> environment) {
      String file = text(AgentOption.TOKEN_FILE);
      String command = text(AgentOption.TOKEN_COMMAND);
      if (!command.isEmpty() && !new File(command).canExecute()) {
        problems.add("--token-command must be the path of an executable file, without arguments");
      }
      try {
        Credentials given =
            Credentials.warningTo(text -> new Log(System.err).line("warning", "problem", text))
                .withSettings(environment.getOrDefault(TOKEN, ""), file, text(AgentOption.CA_FILE));
        return command.isEmpty()
            ? given
            : given.withTokenCommand(Path.of(command).toAbsolutePath());
      } catch (IllegalArgumentException e) {
        String source = file.isEmpty() ? TOKEN : "--token-file";
        boolean isCa = Secret.looksLikeKey(text(AgentOption.CA_FILE));
        problems.add((isCa ? "--ca-file" : source) + ": " + e.getMessage());
        return Credentials.NONE;
      }
    }

    // The agent may start first, and would then keep the program from listening.
    private int ownPort(AgentOption option) {
      int port = number(option, text(option), 0, 65535);
      String same = port + "(/.*)?";
      if (port != 0
          && (text(AgentOption.HTTP).matches(same) || text(AgentOption.TCP).matches(same))) {
        refuse(option, "a port that the program does not use");
        return 0;
      }
      return port;
    }

    private Duration startLimit(Duration interval) {
      return text(AgentOption.START_LIMIT).isEmpty()
          ? Duration.ofMillis(Math.max(ProtocolTimes.START_MILLIS, 3 * interval.toMillis()))
          : duration(AgentOption.START_LIMIT, "1s", "24h");
    }

    private static boolean isJob(Map<String, String> environment) {
      return environment.containsKey("POD_RUNS_ONCE")
          || !environment.getOrDefault("KUBERNETES_JOB_NAME", "").isEmpty();
    }

    // The kubelet polls containers once a second, so it may need seconds to stop a sidecar. Only
    // a Job waits that long: other programs must be DEAD within a second.
    private Duration exitWait(Map<String, String> environment) {
      if (!text(AgentOption.EXIT_WAIT).isEmpty()) {
        return duration(AgentOption.EXIT_WAIT, "0s", "1m");
      }
      if (isJob(environment)) {
        return Duration.ofSeconds(10);
      }
      return Duration.ofMillis(environment.containsKey("KUBERNETES_SERVICE_HOST") ? 500 : 0);
    }

    // A check longer than the interval would delay the beats of a slow but healthy program.
    private Duration timeout(Duration interval) {
      if (text(AgentOption.TIMEOUT).isEmpty()) {
        return interval.compareTo(TIMEOUT_MAX_UNSAID) < 0 ? interval : TIMEOUT_MAX_UNSAID;
      }
      Duration given = duration(AgentOption.TIMEOUT, "10ms", PodProbe.TIMEOUT_SECONDS_MAX + "s");
      if (given.compareTo(interval) > 0) {
        refuse(AgentOption.TIMEOUT, "at most --interval, " + DurationText.exact(interval));
      }
      return given;
    }

    private String text(AgentOption option) {
      return texts.getOrDefault(option, "");
    }

    private String optional(AgentOption option, String bound, Predicate<String> isValid) {
      return valid(option, bound, isValid.or(String::isEmpty));
    }

    private String valid(AgentOption option, String bound, Predicate<String> isValid) {
      if (isValid.test(text(option))) {
        return text(option);
      }
      refuse(option, bound);
      return "";
    }

    private static boolean gone(String text) {
      require(text.equals("gone") || text.equals("silent"));
      return text.equals("gone");
    }

    private int number(AgentOption option, @Nullable String text, int min, int max) {
      String bound = min + " to " + max;
      try {
        int value = Integer.parseInt(text == null ? "" : text);
        if (value >= min && value <= max) {
          return value;
        }
      } catch (NumberFormatException e) {
        // Reported below, with the valid range.
      }
      refuse(option, bound);
      return min;
    }

    private Duration duration(AgentOption option, String min, String max) {
      Duration value =
          of(option, "a duration of " + min + " to " + max, Reader::parsed, Duration.ofSeconds(1));
      if (value.compareTo(parsed(min)) < 0 || value.compareTo(parsed(max)) > 0) {
        refuse(option, "a duration of " + min + " to " + max);
        return Duration.ofSeconds(1);
      }
      return value;
    }

    private static Duration parsed(String text) {
      long millis = BeatLine.millis(text);
      require(millis >= 0);
      return Duration.ofMillis(millis);
    }

    private <T> T of(AgentOption option, String bound, Function<String, T> reader, T whenWrong) {
      try {
        return reader.apply(text(option));
      } catch (IllegalArgumentException e) {
        refuse(option, bound, AddressCharacterException.hint(e));
        return whenWrong;
      }
    }

    private void refuse(AgentOption option, String bound) {
      refuse(option, bound, "");
    }

    private void refuse(AgentOption option, String bound, String hint) {
      String value = text(option);
      problems.add(
          option.flag()
              + " must be "
              + bound
              + ", was "
              + (value.isEmpty() ? "empty" : value)
              + hint);
    }

    private static void require(boolean holds) {
      if (!holds) {
        throw new IllegalArgumentException("out of bounds");
      }
    }
  }
}
