package io.phial.node.ingress.udp;

import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;

/**
 * What a datagram client's key is derived from.
 *
 * @param holder see {@link SessionMasterSecret}; unused on an open node
 */
record ClientKey(SessionMasterSecret secret, long holder) {
  SessionKey key() {
    return secret.keyOfHolder(holder);
  }

  @Override
  public String toString() {
    return "ClientKey[hidden]";
  }
}
