package io.phial.client;

import io.phial.client.access.Credentials;
import io.phial.client.access.NodeList;
import java.nio.channels.SelectionKey;
import java.util.random.RandomGenerator;

/** The channel of a client whose nodes are URLs. */
final class HttpChannel extends ClientChannel {
  private final HttpProtocol protocol;

  HttpChannel(
      BeatLoop loop,
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      NodeList nodes,
      Credentials credentials) {
    super(loop, options, listener);
    this.protocol =
        new HttpRequests(this, options, listener, random, nodes, credentials).protocol();
  }

  @Override
  ClientProtocol ownProtocol() {
    return protocol;
  }

  @Override
  void open(long nowNanos) {
    protocol.start(nowNanos);
  }

  @Override
  void onReady(SelectionKey key, long nowNanos) {
    // It has no socket on the loop.
  }

  @Override
  void release() {
    // A request that is under way ends by its timeout.
  }
}
