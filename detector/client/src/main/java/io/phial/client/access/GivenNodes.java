package io.phial.client.access;

import io.phial.Endpoint;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The nodes that a user has given to a command or the agent. It remembers what each {@code
 * HOST:PORT} among them has turned out to be. Thread-safe.
 */
public final class GivenNodes {
  /** No nodes. */
  public static final GivenNodes NONE = new GivenNodes(List.of());

  private static final int NODES_MAX = 64;

  private final List<NodeAddress> addresses;
  private final Map<Endpoint, PortKind> kinds = new ConcurrentHashMap<>();

  private GivenNodes(List<NodeAddress> addresses) {
    this.addresses = addresses;
  }

  /**
   * Reads a comma-separated list of what {@link NodeAddress#parse} takes.
   *
   * @throws IllegalArgumentException with a message that can follow the name of an option
   */
  public static GivenNodes parse(String text) {
    List<NodeAddress> all = Stream.of(text.split(",", -1)).map(NodeAddress::parse).toList();
    if (all.size() > NODES_MAX) {
      throw new IllegalArgumentException(
          "must list at most " + NODES_MAX + " nodes, was " + all.size());
    }
    return new GivenNodes(all);
  }

  /** Returns where heartbeats go at first. One URL makes all of them use HTTP. */
  public List<String> beats() {
    List<String> ports = addresses.stream().map(NodeAddress::beats).toList();
    return ports.stream().anyMatch(NodeList::isUrl) ? apis() : ports;
  }

  /**
   * Returns the URLs of the APIs, without asking a node. A single port counts as that of HTTP,
   * unless it is known to be the other.
   *
   * @throws IllegalArgumentException if an address names no API
   */
  public List<String> apis() {
    return addresses.stream().map(this::api).toList();
  }

  private String api(NodeAddress address) {
    if (address.api().isEmpty()) {
      throw new IllegalArgumentException(
          "must name the HTTPS port too, as in tls://HOST:TLS-PORT:HTTPS-PORT, was "
              + address.beats());
    }
    Endpoint port = address.eitherPort();
    return port != null && kinds.get(port) == PortKind.HEARTBEATS
        ? NodeAddress.usualApi(port)
        : address.api();
  }

  /**
   * Returns the APIs that may get a token. It blocks while it asks the ports that are in doubt, and
   * leaves out those that do not answer.
   *
   * @throws IOException if none is left
   */
  public NodeList findApis() throws IOException {
    List<String> found =
        addresses.stream()
            .filter(one -> one.eitherPort() == null || ask(one.eitherPort()) != PortKind.UNKNOWN)
            .map(this::api)
            .toList();
    if (found.isEmpty()) {
      throw new IOException("no answer from a node at " + this);
    }
    return NodeList.ofApis(found);
  }

  /** Returns what {@link #applyTo} has given a builder, or else {@link #NONE}. */
  public static GivenNodes of(CredentialsBuilder<?> builder) {
    return builder.givenNodes();
  }

  /**
   * Lets what a builder makes find out which port each {@code HOST:PORT} is. A client that finds
   * the HTTP port then uses HTTP. Its builder also needs the {@link #beats} as its nodes.
   */
  public <B extends CredentialsBuilder<B>> B applyTo(CredentialsBuilder<B> builder) {
    return builder.givenNodes(this);
  }

  /** Returns whether every address names an API, as far as is known. */
  public boolean hasApis() {
    return addresses.stream().noneMatch(one -> one.api().isEmpty())
        && !kinds.containsValue(PortKind.HEARTBEATS);
  }

  /** Returns the addresses that may be either port. */
  public List<Endpoint> eitherPorts() {
    return addresses.stream().flatMap(one -> Stream.ofNullable(one.eitherPort())).toList();
  }

  /** Returns what is known of one of the {@link #eitherPorts}. */
  public PortKind kindOf(Endpoint port) {
    return kinds.getOrDefault(port, PortKind.UNKNOWN);
  }

  /** As {@link #kindOf}, but blocks to {@linkplain PortKind#ask ask} if nothing is known. */
  public PortKind ask(Endpoint port) {
    if (kindOf(port) == PortKind.UNKNOWN) {
      learn(port, PortKind.ask(port));
    }
    return kindOf(port);
  }

  /** Records what one of the {@link #eitherPorts} is. */
  public void learn(Endpoint port, PortKind kind) {
    if (kind != PortKind.UNKNOWN) {
      kinds.putIfAbsent(port, kind);
    }
  }

  @Override
  public String toString() {
    return addresses.stream().map(NodeAddress::beats).toList().toString();
  }
}
