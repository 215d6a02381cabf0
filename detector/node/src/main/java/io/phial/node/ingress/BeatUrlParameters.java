package io.phial.node.ingress;

import io.netty.handler.codec.http.QueryStringDecoder;
import io.phial.Transport;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ClientTraitsText;
import io.phial.protocol.LineParser;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the parameters that clients pass in a URL. */
public final class BeatUrlParameters {
  /** More than any request has, so that a query that is cut off here is refused anyway. */
  private static final int PARAMETERS_MAX = 32;

  /** The parameters that make a request the step of a job's run. */
  private static final Set<String> OF_RUN = Set.of("run", "exit", "cron", "tz", "max-run");

  /** All parameters that {@link #run} reads. */
  public static final Set<String> RUN =
      Set.of(
          "run",
          "exit",
          "failure",
          "cron",
          "tz",
          "max-run",
          "interval",
          "grace",
          "incarnation",
          "profile",
          "zone",
          "machine");

  private static final int REMEMBERED_MAX = 64;

  /** The clients of a fleet all send the same few durations. */
  private static final Map<String, Long> DURATIONS = new ConcurrentHashMap<>();

  private BeatUrlParameters() {}

  /** Signals invalid client input. The message is sent to the client. */
  public static final class InvalidParameterException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a message for the client. */
    public InvalidParameterException(String message) {
      // No stack trace: bad input is expected and may be frequent.
      super(message, null, false, false);
    }

    /** Creates an exception that names a parameter, its allowed values and the value given. */
    public InvalidParameterException(String name, String allowed, String given) {
      this(name + " must be " + allowed + was(given));
    }
  }

  private static String was(String given) {
    return ", was " + (given.isEmpty() ? "empty" : ClientIds.printable(given));
  }

  /**
   * Parses a query string.
   *
   * @param known the allowed parameter names
   */
  public static Map<String, String> parameters(@Nullable String query, Set<String> known)
      throws InvalidParameterException {
    Map<String, String> found = new HashMap<>();
    lists(query, known, Set.of()).forEach((name, values) -> found.put(name, values.get(0)));
    return found;
  }

  /** Like {@link #parameters}, but some names may occur several times. */
  public static Map<String, List<String>> lists(
      @Nullable String query, Set<String> known, Set<String> repeatable)
      throws InvalidParameterException {
    var found = decoded("query", query == null ? "" : query, BeatUrlParameters::split);
    for (Map.Entry<String, List<String>> given : found.entrySet()) {
      String name = given.getKey();
      if (!known.contains(name)) {
        throw new InvalidParameterException(
            "parameter", known.isEmpty() ? "absent" : "one of " + String.join(", ", known), name);
      }
      if (given.getValue().size() > 1 && !repeatable.contains(name)) {
        throw new InvalidParameterException(name, "given once", "given again");
      }
    }
    return found;
  }

  private static Map<String, List<String>> split(String query) {
    return QueryStringDecoder.builder()
        .hasPath(false)
        .semicolonIsNormalChar(true)
        .maxParams(PARAMETERS_MAX)
        .build(query)
        .parameters();
  }

  /** Decodes a path parameter, in which a plus sign is not a space. */
  public static String segment(String name, String encoded) throws InvalidParameterException {
    return decoded(
        name, encoded, text -> QueryStringDecoder.decodeComponent(text.replace("+", "%2B")));
  }

  /** Decodes a query's value that must not be refused. It may be raw UTF-8, or have a bare %. */
  public static String freeText(String value) {
    String text = new String(value.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    return URLDecoder.decode(text.replaceAll("%(?!\\p{XDigit}{2})", "%25"), StandardCharsets.UTF_8);
  }

  /** Returns the decoded id if a client may choose it. */
  public static String id(String id) throws InvalidParameterException {
    if (!ClientIds.isValid(id)) {
      throw new InvalidParameterException("id " + ClientIds.problem(id));
    }
    return id;
  }

  /**
   * Builds a client from the parameters {@code interval} and {@code incarnation}.
   *
   * @param id an already validated id
   */
  public static ClientSpec spec(String id, Transport transport, Map<String, String> parameters)
      throws InvalidParameterException {
    return new ClientSpec(
        id,
        0,
        incarnation(parameters.get("incarnation")),
        transport,
        intervalMillis(parameters.get("interval")) * 1_000_000L,
        false);
  }

  /** Returns whether a request is the step of a job's run, and not a plain beat. */
  public static boolean isRun(Map<String, String> parameters) {
    return !Collections.disjoint(OF_RUN, parameters.keySet());
  }

  /** Builds the step of a run, without a payload. It is a success unless it says otherwise. */
  public static Report.Run run(
      ClientSpec client, Map<String, String> parameters, Caller caller, ClientProfiles profiles)
      throws InvalidParameterException {
    String exit = parameters.getOrDefault("exit", "0");
    String failure = parameters.get("failure");
    String start = parameters.get("run");
    if (!exit.matches("[0-9]{1,3}") || Integer.parseInt(exit) > 255) {
      throw new InvalidParameterException("exit", "0 to 255", exit);
    } else if (start != null
        && (!start.equals("start") || failure != null || parameters.containsKey("exit"))) {
      throw new InvalidParameterException("run must be start, without exit or failure");
    } else if (parameters.containsKey("quiet")) {
      throw new InvalidParameterException("quiet does not work with the parameters of a run");
    }
    ClientTraits traits = traits(parameters);
    ClientSpec spec;
    try {
      spec =
          profiles
              .profiled(client, traits, false)
              .withSchedule(
                  new Schedule(
                          parameters.getOrDefault("cron", ""),
                          parameters.getOrDefault("tz", ""),
                          client.intervalNanos(),
                          traits.graceMillis() * 1_000_000,
                          millis("max-run", parameters.get("max-run"), "31d") * 1_000_000)
                      .unambiguous());
    } catch (IllegalArgumentException e) {
      throw new InvalidParameterException(String.valueOf(e.getMessage()));
    }
    String tooLong = profiles.scheduleProblem(spec);
    if (tooLong != null) {
      throw new InvalidParameterException(tooLong);
    }
    int exitCode = Integer.parseInt(exit);
    Step end = exitCode != 0 || failure != null ? Step.FAILURE : Step.SUCCESS;
    String reason = failure == null ? "" : LineParser.reason(failure);
    return new Report.Run(
        spec, caller, start != null ? Step.START : end, exitCode, new byte[0], reason);
  }

  /** Parses the parameters profile, mode, nat, grace, zone, machine and address. */
  public static ClientTraits traits(Map<String, String> parameters)
      throws InvalidParameterException {
    ClientTraits traits = ClientTraits.NONE;
    for (Map.Entry<String, String> entry : parameters.entrySet()) {
      if (ClientTraitsText.isKey(entry.getKey())) {
        ClientTraits said = ClientTraitsText.parse(entry.getKey(), entry.getValue());
        if (said == null) {
          throw new InvalidParameterException(
              ClientTraitsText.bound(entry.getKey()) + was(entry.getValue()));
        }
        traits = said.after(traits);
      }
    }
    return traits;
  }

  /** Parses an interval such as 5s or 2h30m. Returns 0 for null. */
  public static long intervalMillis(@Nullable String text) throws InvalidParameterException {
    return millis("interval", text, "31d");
  }

  /** Parses a quiet period, which has the format of an interval. Returns 0 for null. */
  public static int silenceMillis(@Nullable String text) throws InvalidParameterException {
    return (int) millis("quiet", text, "24h");
  }

  /** Parses a duration from 10 ms to the longest. Returns 0 for null. */
  public static long millis(String name, @Nullable String text, String longest)
      throws InvalidParameterException {
    if (text == null) {
      return 0;
    }
    long millis = parsedMillis(text);
    if (millis < ClientIds.INTERVAL_MILLIS_MIN || millis > parsedMillis(longest)) {
      throw new InvalidParameterException(
          name, "10ms to " + longest + " (such as 500ms or 2h30m)", text);
    }
    return millis;
  }

  private static long parsedMillis(String text) {
    if (DURATIONS.size() >= REMEMBERED_MAX) {
      DURATIONS.clear();
    }
    return DURATIONS.computeIfAbsent(text, BeatLine::millis);
  }

  private static long incarnation(@Nullable String text) throws InvalidParameterException {
    if (text == null) {
      return 0;
    }
    if (!text.matches("[0-9]{1,18}")) {
      throw new InvalidParameterException("incarnation must be 1 to 18 digits");
    }
    return Long.parseLong(text);
  }

  private static <T> T decoded(String name, String encoded, Function<String, T> decoder)
      throws InvalidParameterException {
    // Raw bytes arrive as Latin-1 and would register a garbled id.
    for (int i = 0; i < encoded.length(); i++) {
      if (encoded.charAt(i) >= 0x80) {
        throw new InvalidParameterException(name, "percent-encoded UTF-8", encoded);
      }
    }
    try {
      return decoder.apply(encoded);
    } catch (IllegalArgumentException e) {
      throw new InvalidParameterException(name, "percent-encoded UTF-8", encoded);
    }
  }
}
