package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import java.util.Map;

/** Ignores every action. A test overrides those that it observes. */
class IgnoredActions implements GossipActions {
  @Override
  public void datagram(Endpoint to, Frame frame) {}

  @Override
  public void stream(Endpoint to, Frame frame) {}

  @Override
  public void probe(String nodeId, Endpoint to) {}

  @Override
  public void observe(Map<String, Endpoint> subjects) {}

  @Override
  public void event(PeerEvent event) {}
}
