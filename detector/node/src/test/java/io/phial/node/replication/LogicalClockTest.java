package io.phial.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.replication.Row;
import io.phial.node.replication.ReplicatedStoresFixture.Node;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The later of two writes wins, although their nodes cannot reach each other. */
class LogicalClockTest {
  private static final long DAY_MILLIS = 86_400_000;

  private final ReplicatedStoresFixture f = new ReplicatedStoresFixture();
  private final Node n1 = f.node("n1").start();
  private final Node n2 = f.node("n2").start();

  @ParameterizedTest
  @ValueSource(longs = {DAY_MILLIS, -DAY_MILLIS})
  void shouldOrderWritesWhenANodeStartsWithAWrongClockDuringAPartition(long aheadMillis) {
    f.pass(5_000);
    n2.isCutOff = true;
    Node n3 = f.node("n3", aheadMillis).start();
    f.pass(5_000);

    assertLaterWins(n3, n2);
    assertLaterWins(n2, n3);
  }

  @Test
  void shouldNotTakeALeadFromTheWallClocksOfOthers() {
    f.pass(5_000);
    n2.isCutOff = true;
    n1.aheadMillis = DAY_MILLIS;
    f.pass(5_000);
    Node n3 = f.node("n3").start();

    assertLaterWins(n3, n2);
  }

  @Test
  void shouldCountTheDowntimeOfANodeThatReachesNobody() {
    f.pass(5_000);
    n2.kill();
    f.pass(60_000);
    Node again = f.node("n2");
    again.isCutOff = true;

    assertLaterWins(n1, again.start());
  }

  private void assertLaterWins(Node first, Node second) {
    var text = new Row.Text("mute", "a", "", "{}");
    Row earlier = first.replicatedStore.declare(text);
    f.pass(100);
    Row later = second.replicatedStore.declare(text);
    assertThat(Row.merge(earlier, later)).isEqualTo(later);
  }
}
