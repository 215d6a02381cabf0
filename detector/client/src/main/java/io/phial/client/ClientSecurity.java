package io.phial.client;

import static io.phial.common.Bounds.check;

import io.phial.Transport;
import io.phial.client.access.Credentials;
import io.phial.client.access.NodeList;
import org.jspecify.annotations.Nullable;

/**
 * How a client proves its identity and verifies the nodes.
 *
 * @param credentials its token and trusted certificates
 * @param tls whether all its connections use TLS, including those after a redirect
 * @param sessionApis where it gets the key for datagrams; may be empty
 */
record ClientSecurity(Credentials credentials, boolean tls, NodeList sessionApis) {
  boolean needsHandshake() {
    return tls || credentials.hasToken();
  }

  SessionApi sessions() {
    return new SessionApi(sessionApis, credentials);
  }

  /**
   * Checks the chosen transport, or chooses one that can use these options.
   *
   * @param otherwise what the client's other options call for
   */
  Transport transport(@Nullable Transport chosen, Transport otherwise) {
    boolean needsTcp = tls || (credentials.hasToken() && !sessions().isSet());
    Transport used =
        chosen != null
            ? chosen
            : needsTcp ? Transport.TCP : sessions().isSet() ? Transport.UDP : otherwise;
    String bound = tls ? "TCP for tls:// nodes" : "TCP for a token without session URLs";
    check(used == Transport.TCP || !needsTcp, "transport", bound, used);
    check(used == Transport.UDP || !sessions().isSet(), "transport", "UDP for session URLs", used);
    return used;
  }
}
