package io.phial.core.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.member.ClientFrameRouter.Outcome;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.ClientFrame;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Envelope;
import io.phial.core.wire.ForwardedBeats;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Node 1 sends to node 2. The link from one to the other is called "1>2". */
class ClientFrameRouterTest {
  private final List<ClientFrameRouter> routers = new ArrayList<>();
  private final ArrayDeque<Runnable> inFlight = new ArrayDeque<>();
  private final List<String> links = new ArrayList<>();
  private final List<Frame> received = new ArrayList<>();
  private final List<Outcome> outcomes = new ArrayList<>();
  private Predicate<String> lost = link -> false;
  private long nowNanos;

  private static Endpoint address(int node) {
    return new Endpoint("127.0.0.1", node);
  }

  private static ClientFrame goodbye(int session) {
    return new ForwardedBeats("n1", new int[] {session}, new char[] {1}, new boolean[] {true});
  }

  private void start(int nodes, String... cuts) {
    lost = Set.of(cuts)::contains;
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= nodes; i++) {
      Endpoint at = address(i);
      NodeInfo node = new NodeInfo("n" + i, "", at, at, at, at, 100);
      members.add(new Member(node, 1, MemberState.ALIVE, 0, 0, -1, true, ""));
      routers.add(
          new ClientFrameRouter(
              node.id(), (to, frame) -> carry(at, to, frame), this::receive, outcomes::add));
    }
    routers.forEach(router -> router.onMembers(members));
  }

  private void carry(Endpoint from, Endpoint to, Frame frame) {
    String link = from.port() + ">" + to.port();
    links.add(link);
    if (!lost.test(link)) {
      inFlight.add(() -> routers.get(to.port() - 1).onEnvelope(from, (Envelope) frame));
    }
  }

  private void receive(Endpoint replyTo, Frame frame) {
    assertThat(replyTo).isEqualTo(address(1));
    received.add(frame);
  }

  private void sendAndWait(Frame frame, int millis) {
    routers.get(0).send(address(2), frame, nowNanos);
    for (int waited = 0; waited < millis; waited += 10) {
      while (!inFlight.isEmpty()) {
        inFlight.remove().run();
      }
      nowNanos += 10_000_000;
      routers.forEach(router -> router.onTick(nowNanos));
    }
  }

  @Test
  void shouldCostOneReceiptOnAHealthyLink() {
    start(3);
    sendAndWait(goodbye(1), 5_000);
    assertThat(links).containsExactly("1>2", "2>1");
    assertThat(received).containsExactly(goodbye(1));
  }

  @Test
  void shouldUseAThirdNodeUntilAOneWayCutHeals() {
    start(3, "1>2");
    sendAndWait(goodbye(1), 110);
    sendAndWait(goodbye(2), 10);
    assertThat(received).containsExactly(goodbye(1), goodbye(2));

    lost = link -> false;
    sendAndWait(goodbye(3), 1_000);
    sendAndWait(goodbye(4), 10);
    links.clear();
    sendAndWait(goodbye(5), 1_000);
    assertThat(links).containsExactly("1>2", "2>1");
  }

  @Test
  void shouldFindARelayThatWorksWhenLinksAreCutBothWays() {
    start(4, "1>2", "2>1", "3>2", "2>3");
    sendAndWait(goodbye(1), 1_000);
    assertThat(received).containsExactly(goodbye(1));
    assertThat(outcomes).doesNotContain(Outcome.UNCONFIRMED);
  }

  @Test
  void shouldRerouteBrokerReportsWithoutRepeatingThem() {
    start(3, "1>2", "2>1");
    Frame report = new BrokerReport("n1", 1, 1, List.of());
    sendAndWait(report, 250);
    assertThat(received).isEmpty();
    sendAndWait(report, 10);
    assertThat(received).containsExactly(report);
  }

  @Test
  void shouldRepairMostLossWithoutAThirdNode() {
    start(2);
    Random random = new Random(1);
    lost = link -> random.nextDouble() < 0.4;
    for (int i = 0; i < 1_000; i++) {
      sendAndWait(goodbye(i), 10);
    }
    assertThat(Set.copyOf(received).size()).isGreaterThan(950);
  }

  @Test
  void shouldNotFloodAStalledNode() {
    start(3, "1>2", "3>2");
    for (int i = 0; i < 1_000; i++) {
      sendAndWait(goodbye(i), 0);
    }
    sendAndWait(goodbye(0), 5_000);
    assertThat(Collections.frequency(outcomes, Outcome.RETRIED))
        .isEqualTo(ClientFrameRouter.RETRY_BUDGET);
    assertThat(Collections.frequency(outcomes, Outcome.UNCONFIRMED))
        .isEqualTo(ClientFrameRouter.TRACKED_MAX);
  }

  @Test
  void shouldNotRetryAfterItsOwnStall() {
    start(3, "1>2");
    sendAndWait(goodbye(1), 0);
    routers.get(0).onTick(20_000_000_000L);
    assertThat(outcomes).containsExactly(Outcome.UNCONFIRMED);
  }

  @Test
  void shouldRelayOnlyOnceAndOnlyToMembers() {
    start(3);
    routers.get(2).onEnvelope(address(1), new Envelope("n2", 1, true, goodbye(1)));
    routers.get(2).onEnvelope(address(1), new Envelope("n9", 2, false, goodbye(1)));
    assertThat(links).isEmpty();
    assertThat(outcomes).containsExactly(Outcome.UNROUTABLE, Outcome.UNROUTABLE);
  }
}
