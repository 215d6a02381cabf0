package io.phial.core.wire;

/**
 * A node's identity and addresses, as carried in rumours and the view.
 *
 * @param id the node's own name, 1 to 64 characters of [A-Za-z0-9._-]; never an address
 * @param zone failure domain, may be empty
 * @param gossip UDP and TCP endpoint for other nodes
 * @param tcp where clients connect with plain TCP
 * @param udp where clients send datagrams
 * @param http the HTTP API
 * @param capacity relative weight in placement, 1 to 1000
 * @param formats the format levels that it reads
 */
public record NodeInfo(
    String id,
    String zone,
    Endpoint gossip,
    Endpoint tcp,
    Endpoint udp,
    Endpoint http,
    int capacity,
    FormatLevels formats) {
  /** A node of this version. */
  public NodeInfo(
      String id,
      String zone,
      Endpoint gossip,
      Endpoint tcp,
      Endpoint udp,
      Endpoint http,
      int capacity) {
    this(id, zone, gossip, tcp, udp, http, capacity, FormatLevels.SUPPORTED);
  }
}
