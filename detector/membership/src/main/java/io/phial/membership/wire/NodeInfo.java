package io.phial.membership.wire;

import io.phial.Endpoint;
import org.jspecify.annotations.Nullable;

/**
 * A node's identity and addresses, as carried in rumours and the view.
 *
 * @param id the node's own name, 1 to 64 characters of [A-Za-z0-9._-]; never an address
 * @param zone failure domain, may be empty
 * @param gossip UDP and TCP endpoint for other nodes
 * @param tcp where clients connect with plain TCP; null if that port is off
 * @param udp where clients send datagrams; null if off
 * @param http the plain HTTP API; null if off
 * @param httpsPort the port of the API with TLS, on the host of {@code gossip}; 0 if off
 * @param capacity relative weight in placement, 1 to 1000
 * @param formats the format levels that it reads
 * @param announcement what it may change while it runs
 */
public record NodeInfo(
    String id,
    String zone,
    Endpoint gossip,
    @Nullable Endpoint tcp,
    @Nullable Endpoint udp,
    @Nullable Endpoint http,
    int httpsPort,
    int capacity,
    FormatLevels formats,
    Announcement announcement) {
  /** A node that announces nothing. */
  public NodeInfo(
      String id,
      String zone,
      Endpoint gossip,
      @Nullable Endpoint tcp,
      @Nullable Endpoint udp,
      @Nullable Endpoint http,
      int httpsPort,
      int capacity,
      FormatLevels formats) {
    this(id, zone, gossip, tcp, udp, http, httpsPort, capacity, formats, Announcement.NONE);
  }

  /** A node of this version, without TLS. */
  public NodeInfo(
      String id,
      String zone,
      Endpoint gossip,
      Endpoint tcp,
      Endpoint udp,
      Endpoint http,
      int capacity) {
    this(id, zone, gossip, tcp, udp, http, 0, capacity, FormatLevels.SUPPORTED);
  }

  /** Returns this node with another announcement. */
  public NodeInfo with(Announcement next) {
    return new NodeInfo(id, zone, gossip, tcp, udp, http, httpsPort, capacity, formats, next);
  }

  /** Returns the URL of the API: the plain one if it is on. */
  public String url() {
    return http == null ? secureUrl() : "http://" + http;
  }

  /** Returns the URL of the API: the one with TLS if it is on. */
  public String secureUrl() {
    return httpsPort == 0 ? "http://" + http : "https://" + new Endpoint(gossip.host(), httpsPort);
  }
}
