package io.phial.agent;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProtocolTimes;
import java.util.Locale;

/** The agent's settings, each with its flag, environment variable, default and help text. */
enum AgentOption {
  NODES(
      "",
      "Comma-separated nodes, as URLs such as https://example.com/phial, as HOST[:PORT], or as"
          + " HOST:TCP-PORT:HTTP-PORT. The ports default to 7070 and 8080. With TCP, a crash is"
          + " known at once. For TLS on it, give every node as tls://HOST:TLS-PORT:HTTPS-PORT."
          + " All addresses of a host name are used. Required, unless PHIAL_NODE is set."),
  TOKEN_FILE(
      "",
      "File with the access token. It is read again for each connection and request."
          + " Default: the token in PHIAL_AGENT_TOKEN, or else PHIAL_TOKEN_FILE or PHIAL_TOKEN."),
  TOKEN_COMMAND(
      "",
      "Program that prints an access token, instead of --token-file. It runs without arguments,"
          + " before the token expires and at least once a minute."),
  CA_FILE("", "PEM certificates to trust for TLS. Default: PHIAL_CA_FILE, or Java's own."),
  NAME("", "Name of the program, such as the pod name. Default: the host name."),
  GROUP("", "Peer group, such as namespace/app. The client id is GROUP/NAME, or just NAME."),
  PROFILE(
      "",
      "Profile whose thresholds apply, such as service. Default: the profile that"
          + " matches the id, otherwise the cluster's general thresholds."),
  ZONE(
      "",
      "Failure domain, such as a rack or site, in ASCII. Alerts carry it as a label. Default: none."),
  MACHINE(
      "", "Host that the program runs on, in ASCII. Alerts carry it as a label. Default: none."),
  ADDRESS("", "HOST:PORT at which peers can call the program. /v1/pick returns it. Default: none."),
  INTERVAL("1s", "Time between heartbeats and between checks, 100ms to 1h."),
  HTTP(
      "",
      "Local PORT/PATH that must return 200 to 399, such as 8080/healthz. Local redirects are followed."),
  TCP("", "Local PORT that must accept connections."),
  PROCESS("", "Base name of the program, or of one of its arguments, in this PID namespace."),
  TIMEOUT(
      "",
      "Timeout of each check, 10ms to "
          + PodProbe.TIMEOUT_SECONDS_MAX
          + "s and at most --interval. Default: 1s, or the"
          + " interval if that is shorter."),
  FAILURES(
      Integer.toString(CheckResults.FAILURES),
      "How many failed checks in a row make the program DEAD, 1 to "
          + CheckResults.FAILURES_MAX
          + "."),
  REFUSED(
      "gone",
      "How to treat a refused connection on a port that worked before: gone, or silent for a failed check."),
  START_LIMIT(
      "",
      "How long the program may take to pass its first check, 1s to 24h. It is UNKNOWN until"
          + " then, and DEAD afterwards. Default: "
          + DurationText.exact(ProtocolTimes.START_MILLIS * Nanos.MILLI)
          + ", or three intervals if that is longer."),
  EXIT_WAIT(
      "",
      "How long to wait after an unannounced exit, 0s to 1m. If the agent is stopped"
          + " meanwhile, the program is LEFT instead of DEAD. Default: 10s in a Kubernetes Job,"
          + " 500ms in other pods, otherwise 0s."),
  EJECT(
      "false",
      "Serve /readyz on the health port. It fails until the first good check, while the nodes"
          + " eject the sick program, and after 30 s of failed checks unless its whole group fails."),
  PAYLOAD("", "Payload of the first heartbeat, up to 64 bytes without spaces."),
  PORT(
      "7171",
      "Port of the local API, on 127.0.0.1 only. 0 picks a free port, which lets several agents share a machine."),
  USERS(
      "",
      "Comma-separated users who may call the local API, besides the agent's own and root, or * for"
          + " all. Only Linux tells who calls. Default: none, but all in a pod or without a token."),
  HEALTH_BIND("127.0.0.1", "Address of the health port."),
  HEALTH_PORT("0", "Port for /livez, /readyz and /metrics; 0 disables it."),
  POLL("30s", "How often to fetch the program's own group in case the nodes fail, 100ms to 1m.");

  /** The prefix of the agent's environment variables. */
  static final String PREFIX = "PHIAL_AGENT_";

  private final String defaultText;
  private final String meaning;

  AgentOption(String defaultText, String meaning) {
    this.defaultText = defaultText;
    this.meaning = meaning;
  }

  String flag() {
    return this == NODES ? "--node" : "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String environmentName() {
    return PREFIX + name();
  }

  String defaultText() {
    return defaultText;
  }

  String meaning() {
    return meaning;
  }
}
