package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.Rumour;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Frames can overtake each other, and most carry an incarnation but no announcement. */
class AnnouncementTest {
  private final NodeInfo peer = node("p", 2);
  private final GossipProtocol self =
      new GossipProtocol(
          GossipOptions.defaults(), node("s", 1), 1, new SplittableRandom(1), new IgnoredActions());

  private static NodeInfo node(String id, int port) {
    Endpoint at = new Endpoint("10.0.0.1", port);
    return new NodeInfo(id, "", at, at, at, at, 1);
  }

  @BeforeEach
  void join() {
    self.start(List.of(), 0);
    self.onFrame(peer.gossip(), new Frame.Join(new Frame.SenderId("p", 5, 5), peer), 0);
    self.onFrame(peer.gossip(), new Frame.Ping(new Frame.SenderId("p", 5, 5), true), 0);
  }

  private void hear(long birth, long incarnation, long revision) {
    NodeInfo said = peer.with(new Announcement(revision, true, Map.of("v", "" + revision)));
    Rumour alive = new Rumour.Alive(said, birth, incarnation);
    self.onFrame(
        peer.gossip(), new Frame.Gossip(new Frame.SenderId("p", 5, 9), 0, List.of(alive)), 0);
  }

  private Map<String, String> metadata() {
    return self.members(0).get(0).node().announcement().metadata();
  }

  @Test
  void shouldTakeTheHighestRevisionOfOneProcess() {
    hear(5, 6, 3);
    assertThat(metadata()).as("behind a higher incarnation").containsEntry("v", "3");
    hear(5, 10, 2);
    assertThat(metadata()).containsEntry("v", "3");
  }

  @Test
  void shouldStartAgainWithANewProcess() {
    hear(5, 9, 3);
    hear(20, 20, 1);
    assertThat(metadata()).containsEntry("v", "1");
  }
}
