package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.client.access.Credentials;
import io.phial.common.AddressCharacterException;
import io.phial.node.config.Durations;
import io.phial.protocol.BeatCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The command-line options that describe a {@link Fleet}. Read-only after {@link #check}. */
final class FleetOptions {
  /** How clients reach the nodes. */
  enum Protocol {
    UDP,
    TCP,
    WEBSOCKET,
    MQTT,
    HTTP;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final int UDP_CLIENTS_MAX = 1_000_000;

  /** Limited by the ports of one address and the file descriptors of one process. */
  private static final int CONNECTIONS_MAX = 60_000;

  @Option(
      names = "--protocol",
      paramLabel = "NAME",
      description = "Protocol: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  Protocol protocol = Protocol.UDP;

  @Option(
      names = "--nodes",
      paramLabel = "HOST:PORT",
      split = ",",
      converter = Address.class,
      defaultValue = "127.0.0.1:7070",
      description = "Nodes, assigned to clients round-robin (default: ${DEFAULT-VALUE}).")
  List<Endpoint> nodes = List.of();

  @Option(
      names = "--clients",
      paramLabel = "N",
      description = "Number of clients, up to 1000000 with udp (default: ${DEFAULT-VALUE}).")
  int clients = 1_000;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      converter = Time.class,
      description = "Declared heartbeat interval (default: 10s).")
  Duration interval = Duration.ofSeconds(10);

  @Option(
      names = "--jitter",
      paramLabel = "DURATION",
      converter = Time.class,
      description = "Maximum random delay per beat (default: 0s).")
  Duration jitter = Duration.ZERO;

  @Option(names = "--payload", paramLabel = "BYTES", description = "Payload of each beat, 0 to 64.")
  int payloadBytes;

  @Option(
      names = "--id-prefix",
      paramLabel = "TEXT",
      description = "Client id prefix, followed by a number from 0 (default: ${DEFAULT-VALUE}).")
  String idPrefix = "bench-";

  @Option(
      names = "--starts-per-second",
      paramLabel = "N",
      description = "Clients started, and stopped, per second (default: ${DEFAULT-VALUE}).")
  int startsPerSecond = 5_000;

  @Option(
      names = "--sessions-url",
      paramLabel = "URL",
      split = ",",
      description = "API URLs at which udp clients get their keys under access control.")
  List<URI> sessionsUrls = List.of();

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "File with one token per line, used in turn. It is re-read when it changes.")
  @Nullable Path tokenFile;

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "PEM file with trusted certificates. Makes connections use TLS.")
  @Nullable Path caFile;

  /** Trusts the CA file. */
  Credentials trust = Credentials.NONE;

  /** How long a new connection may take until the node accepts the client. Tests shorten it. */
  Duration welcomeLimit = Duration.ofSeconds(10);

  /** Resolves the nodes' names. Tests replace it. */
  ResolvedNodes.Lookup lookup = InetAddress::getAllByName;

  /** Throws if an option is out of bounds, or the CA file is unusable. */
  void check() throws IOException {
    int max = protocol == Protocol.UDP ? UDP_CLIENTS_MAX : CONNECTIONS_MAX;
    check(clients >= 1 && clients <= max, "--clients must be 1 to " + max, clients);
    check(interval.toMillis() >= 1, "--interval must be 1 ms or more", interval.toMillis());
    max = BeatCodec.PAYLOAD_BYTES_MAX;
    check(payloadBytes >= 0 && payloadBytes <= max, "--payload must be 0 to " + max, payloadBytes);
    check(startsPerSecond >= 1, "--starts-per-second must be 1 or more", startsPerSecond);
    for (URI url : sessionsUrls) {
      boolean isHttp = url.getHost() != null && url.toString().matches("(?i)https?://.*");
      check(isHttp, "--sessions-url must be https://host:port", url);
    }
    if (protocol == Protocol.UDP && sessionsUrls.isEmpty() != (tokenFile == null)) {
      throw new IllegalArgumentException(
          "with udp, --token-file and --sessions-url must be given together");
    }
    if (caFile != null) {
      trust = trust.withCaFile(caFile);
      trust.tlsContext();
    }
  }

  private static void check(boolean holds, String bound, Object value) {
    if (!holds) {
      throw new IllegalArgumentException(bound + ", was " + value);
    }
  }

  private static <T> T read(String bound, String text, Function<String, T> reader) {
    try {
      return reader.apply(text.strip());
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "must be " + bound + ", was " + text + AddressCharacterException.hint(e));
    }
  }

  /** Reads a host and port. */
  static final class Address implements ITypeConverter<Endpoint> {
    @Override
    public Endpoint convert(String text) {
      return read("host:port", text, Endpoint::parse);
    }
  }

  /** Reads a duration. */
  static final class Time implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return read("a duration such as 500ms", text, Durations::parse);
    }
  }
}
