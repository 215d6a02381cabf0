package io.phial.core.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaTest {
  private static final Row.Text DEAD = new Row.Text("client", "a", "DEAD", "{}");

  private final Replica own = new Replica("n1", 1L << 20, 100 * DEAD.bytes(), 0);
  private final Replica other = new Replica("n2", 2L << 20, Integer.MAX_VALUE, 0);

  private static Row write(Replica replica, ReplicationLane lane) {
    return replica.write(lane, 0, replica.clock(0), DEAD, 0, 0);
  }

  @Test
  void shouldKeepRoomForItsOwnVerdictsWhileAnotherNodeFloodsIt() {
    List<Row> news = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      Row row = write(other, ReplicationLane.VERDICTS);
      news.addAll(own.receive(other.batchOf(List.of(row), 0), 0));
    }
    assertThat(news).hasSize(200);
    assertThat(own.lacking(other.held())).as("what it must fetch later").isNotEmpty();

    for (int i = 0; i < 50; i++) {
      assertThat(own.isHeld(write(own, ReplicationLane.VERDICTS))).as("verdict %d", i).isTrue();
    }
    assertThat(own.isHeld(write(own, ReplicationLane.VERDICTS))).isFalse();
    assertThat(own.isHeld(write(own, ReplicationLane.HISTORY))).isTrue();
  }
}
