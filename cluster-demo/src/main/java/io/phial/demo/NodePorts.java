package io.phial.demo;

import io.phial.Endpoint;

/**
 * The ports of one node on loopback.
 *
 * @param gossip between nodes, UDP and TCP
 * @param tcp clients' connections
 * @param udp clients' datagrams
 * @param http the API
 */
public record NodePorts(int gossip, int tcp, int udp, int http) {
  /** The address that all demo processes bind to. */
  public static final String HOST = "127.0.0.1";

  /** Where clients connect. */
  public Endpoint tcpEndpoint() {
    return new Endpoint(HOST, tcp);
  }

  /** Where clients send datagrams, without any relay. */
  public Endpoint udpEndpoint() {
    return new Endpoint(HOST, udp);
  }

  /** The base of the HTTP API. */
  public String url() {
    return "http://" + HOST + ":" + http;
  }
}
