package io.phial.node.view;

import static io.phial.node.owner.ShardsFixture.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ViewCoordinatorTest {
  private static final long SECOND = 1_000_000_000L;

  private final RecordingViewStore store = new RecordingViewStore();
  private final List<View> adopted = new ArrayList<>();
  private final List<@Nullable View> before = new ArrayList<>();
  private long nowNanos = Long.MAX_VALUE - 3 * SECOND;
  private GossipLoop.Snapshot gossip = GossipLoop.Snapshot.NONE;

  private ViewCoordinator viewCoordinator(String self) {
    return new ViewCoordinator(
        new SlotOwners(self),
        store,
        () -> gossip,
        (previous, next) -> {
          before.add(previous);
          adopted.add(next);
        },
        () -> nowNanos);
  }

  private static ViewCoordinator.Listener knows(Map<String, Long> epochs) {
    return new ViewCoordinator.Listener() {
      @Override
      public void onView(@Nullable View previous, View next) {}

      @Override
      public Map<String, Long> peerEpochs() {
        return epochs;
      }
    };
  }

  private static PeerStatus member(String id, PeerState state) {
    return new PeerStatus(
        node(id), 1, state, 0, 0, 0, false, state == PeerState.ALIVE, false, false, "");
  }

  private static GossipLoop.Snapshot sees(PeerStatus... members) {
    return new GossipLoop.Snapshot(List.of(members), false, true, 1);
  }

  /** Runs the step that reads the view store, then the next step. */
  private void pass(ViewCoordinator viewCoordinator) {
    nowNanos += SECOND;
    viewCoordinator.step();
    viewCoordinator.step();
  }

  private List<String> nodes() {
    return store.view == null ? List.of() : store.view.nodes().stream().map(NodeInfo::id).toList();
  }

  @Test
  void shouldWriteTheFirstViewWhenItCoordinates() {
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator("n1"));
    assertThat(nodes()).containsExactly("n1", "n2");
    assertThat(adopted).containsExactly(store.view);
    assertThat(before).containsOnlyNulls();
  }

  @Test
  void shouldStandInOneAfterTheOtherForACoordinatorThatDoesNotAct() {
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    ViewCoordinator second = viewCoordinator("n2");
    ViewCoordinator third = viewCoordinator("n3");
    for (int i = 0; i < 5; i++) {
      pass(second);
      third.step();
    }
    assertThat(store.view).as("n1 has five seconds").isNull();
    pass(second);
    assertThat(nodes()).containsExactly("n1", "n2", "n3");
    assertThat(store.written).hasSize(1);
    for (int i = 0; i < 12; i++) {
      pass(third);
    }
    assertThat(store.written).as("n3 finds it done").hasSize(1);
  }

  @Test
  void shouldGiveANodeThatKeepsPausingNoSlotsThoughItHasTheLowestId() {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    PeerStatus pausing =
        new PeerStatus(node("n1"), 1, PeerState.UNREACHABLE, 0, 0, 0, false, true, true, false, "");
    gossip = sees(pausing, member("n2", PeerState.ALIVE), member("n3", PeerState.ALIVE));
    pass(viewCoordinator("n1"));
    assertThat(store.written).isEmpty();
    pass(viewCoordinator("n2"));
    assertThat(nodes()).containsExactly("n2", "n3");
  }

  @Test
  void shouldGiveANodeThatWasDeadNoSlotsUntilItIsBackInTheViewStore() {
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    store.memberIds = Set.of("n1");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.DEAD));
    pass(viewCoordinator);
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1");
    store.memberIds = Set.of("n1", "n2");
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1", "n2");
  }

  @Test
  void shouldTakeTheSlotsOfANodeThatCannotReadTheView() {
    store.view = ShardsFixture.view("n1", "n2", "n3", "n4");
    store.memberIds = Set.of("n3", "n4");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE),
            member("n4", PeerState.ALIVE));
    var listener = knows(Map.of("n1", 0L, "n4", 0L));
    var viewCoordinator =
        new ViewCoordinator(new SlotOwners("n3"), store, () -> gossip, listener, () -> nowNanos);
    IntStream.range(0, 15).forEach(second -> pass(viewCoordinator));
    assertThat(store.written).as("its own view store may yet get the same view").isEmpty();
    IntStream.range(0, 15).forEach(second -> pass(viewCoordinator));
    assertThat(nodes()).containsExactly("n2", "n3", "n4");

    store.memberIds = Set.of("n1", "n2", "n3", "n4");
    IntStream.range(0, 15).forEach(second -> pass(viewCoordinator));
    assertThat(nodes()).containsExactly("n1", "n2", "n3", "n4");
  }

  @ParameterizedTest
  @CsvSource({"n2, 1", "n3, 0", "n3, 1", "n3, 2"})
  void shouldAddNoNodeOutsideTheViewStore(String known, long epoch) {
    store.view = ShardsFixture.view("n1", "n2");
    store.memberIds = Set.of("n1", "n2");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    SlotOwners slots = new SlotOwners("n1");
    var viewCoordinator =
        new ViewCoordinator(
            slots, store, () -> gossip, knows(Map.of(known, epoch)), () -> nowNanos);
    pass(viewCoordinator);
    pass(viewCoordinator);
    assertThat(store.written).isEmpty();
    assertThat(slots.isPartial(gossip, false)).isTrue();
  }

  /** Such a node refuses beats, so its clients may be alive although nobody hears them. */
  @ParameterizedTest
  @CsvSource({"1, true", "2, false"})
  void shouldMarkVerdictsAsPartialWhileANodeOfTheViewHasAnOlderOne(long epoch, boolean isPartial) {
    store.view = ShardsFixture.view("n1", "n2").withEpoch(2);
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    SlotOwners slots = new SlotOwners("n1");
    var viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, knows(Map.of("n2", epoch)), () -> nowNanos);
    IntStream.range(0, 6).forEach(second -> pass(viewCoordinator));
    assertThat(slots.isPartial(gossip, false)).isEqualTo(isPartial);
  }

  @ParameterizedTest
  @CsvSource({"n1 n2, true", "n1, false", "n1 n2 n3, false"})
  void shouldOutrankTheViewOfANodeOutsideTheViewStoreOfMostNodes(String inStore, boolean writes) {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    store.memberIds = Set.of(inStore.split(" ", -1));
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    var viewCoordinator =
        new ViewCoordinator(
            new SlotOwners("n1"), store, () -> gossip, knows(Map.of("n3", 7L)), () -> nowNanos);
    IntStream.range(0, 9).forEach(second -> pass(viewCoordinator));
    assertThat(store.written).isEmpty();
    IntStream.range(0, 5).forEach(second -> pass(viewCoordinator));
    assertThat(store.written).hasSize(writes ? 1 : 0).allMatch(view -> view.epoch() > 8);
  }

  @Test
  void shouldMoveTheSlotsOfANodeThatIsBackBeforeTheViewStoreAnswers() {
    store.view = ShardsFixture.view("n1", "n2");
    ViewCoordinator viewCoordinator = viewCoordinator("n2");
    GossipLoop.Snapshot both = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    gossip = both;
    pass(viewCoordinator);
    store.away = true;
    gossip = sees(member("n1", PeerState.DEAD), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    store.away = false;
    store.memberIds = Set.of("n2");
    gossip = both;
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n2");
  }

  @Test
  void shouldReuseTheViewAfterItsDeathWhenAllNodesShareTheViewStore() {
    SlotOwners slots = new SlotOwners("n2");
    ViewCoordinator viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, (previous, next) -> {}, () -> nowNanos);
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    slots.outdate();
    store.memberIds = Set.of("n2");
    pass(viewCoordinator);
    assertThat(slots.isConfirmed()).isFalse();
    store.memberIds = Set.of("n1", "n2");
    pass(viewCoordinator);
    assertThat(slots.isConfirmed()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"n1 n2, 1", "n1, 31"})
  void shouldWriteAViewAfterItsDeathWhenNoneIsLeftToWaitFor(String inStore, int seconds) {
    SlotOwners slots = new SlotOwners("n1");
    ViewCoordinator viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, (previous, next) -> {}, () -> nowNanos);
    store.view = ShardsFixture.view("n1", "n2", "n3");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    slots.outdate();
    store.view = null;
    store.memberIds = Set.of(inStore.split(" ", -1));
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.DEAD));
    for (int second = 0; second < seconds; second++) {
      assertThat(slots.isConfirmed()).as("after %s s", second).isFalse();
      pass(viewCoordinator);
    }
    assertThat(slots.isConfirmed()).isTrue();
    assertThat(nodes()).containsExactly("n1", "n2");
  }

  @Test
  void shouldWriteNoViewAfterItsDeathWhileANodeInAnotherViewStoreHasOne() {
    var listener = knows(Map.of("n2", 2L));
    SlotOwners slots = new SlotOwners("n1");
    var viewCoordinator = new ViewCoordinator(slots, store, () -> gossip, listener, () -> nowNanos);
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    slots.outdate();
    store.view = null;
    store.memberIds = Set.of("n1");
    IntStream.range(0, 60).forEach(second -> pass(viewCoordinator));
    assertThat(store.written).isEmpty();
  }

  @Test
  void shouldOnlyReadWhenAnotherNodeCoordinates() {
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n2");
    pass(viewCoordinator);
    assertThat(store.view).isNull();
    store.view = ShardsFixture.view("n1", "n2");
    pass(viewCoordinator);
    assertThat(adopted).containsExactly(store.view);
    assertThat(store.written).isEmpty();
  }

  @Test
  void shouldCoordinateInPlaceOfALowerNodeThatIsSilent() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.UNREACHABLE), member("n2", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n2");
    pass(viewCoordinator);
    assertThat(store.written).as("a silent node keeps its slots").isEmpty();

    gossip = sees(member("n1", PeerState.DEAD), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n2");
    assertThat(adopted).extracting(View::epoch).containsExactly(1L, 2L);
  }

  @Test
  void shouldGiveASilentStrangerNoSlots() {
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.SUSPECT));
    pass(viewCoordinator("n1"));
    assertThat(nodes()).containsExactly("n1");
  }

  private int slots(String id) {
    int slots = 0;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      slots += store.view != null && store.view.owner(slot).id().equals(id) ? 1 : 0;
    }
    return slots;
  }

  @Test
  void shouldGiveItsSlotsUpInSteps() {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    ViewCoordinator leaving = viewCoordinator("n3");
    pass(leaving);
    int own = slots("n3");
    Promise<Void> end = Promise.promise();
    leaving.drain(end);
    assertThat(slots("n3")).isBetween(own * 3 / 4 - 1, own * 3 / 4);
    leaving.step();
    leaving.step();
    assertThat(slots("n3")).isPositive();
    assertThat(end.future().isComplete()).isFalse();
    leaving.step();
    leaving.step();
    assertThat(slots("n3")).isZero();
    assertThat(end.future().succeeded()).isTrue();
    assertThat(store.written).hasSize(4);
    assertThat(nodes()).as("in the view until it has left").containsExactly("n1", "n2", "n3");
  }

  @Test
  void shouldNotPassSlotsBackAndForthWhenAllNodesStop() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    List<ViewCoordinator> all = List.of(viewCoordinator("n1"), viewCoordinator("n2"));
    all.forEach(this::pass);
    List<Promise<Void>> ends = List.of(Promise.promise(), Promise.promise());
    all.get(0).drain(ends.get(0));
    all.get(1).drain(ends.get(1));
    for (int i = 0; i < 10; i++) {
      for (ViewCoordinator each : all) {
        each.read();
        each.step();
      }
    }
    assertThat(ends).allMatch(end -> end.future().succeeded());
    assertThat(store.written).hasSize(4);
  }

  @Test
  void shouldGiveNoSlotsToSilentNodesNorWaitForThem() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.UNREACHABLE), member("n2", PeerState.ALIVE));
    ViewCoordinator leaving = viewCoordinator("n2");
    pass(leaving);
    Promise<Void> end = Promise.promise();
    leaving.drain(end);
    assertThat(end.future().succeeded()).isTrue();
    assertThat(store.written).isEmpty();
  }

  @Test
  void shouldTakeBackTheSlotsThatItHandedOverBeforeARestart() {
    View whole = ShardsFixture.view("n1", "n2");
    store.view = whole;
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator stopping = viewCoordinator("n1");
    pass(stopping);
    stopping.drain(Promise.promise());
    for (int i = 0; i < 10; i++) {
      pass(stopping);
    }
    assertThat(nodes()).containsExactly("n1", "n2");
    assertThat(store.view.owners()).containsOnly((short) 1);

    ViewCoordinator restarted = viewCoordinator("n1");
    pass(restarted);
    pass(restarted);

    assertThat(store.view.owners()).isEqualTo(whole.owners());
  }

  @Test
  void shouldEndItsDrainWhenTheViewStoreHangs() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator leaving = viewCoordinator("n2");
    pass(leaving);
    store.holding = true;
    Promise<Void> end = Promise.promise();
    leaving.drain(end);
    nowNanos += 4 * SECOND;
    leaving.step();
    assertThat(end.future().isComplete()).isFalse();
    nowNanos += SECOND;
    leaving.step();
    assertThat(end.future().succeeded()).isTrue();
  }

  @Test
  void shouldFinishTheWorkOfACoordinatorThatDiedInTheMiddle() {
    store.view = ShardsFixture.view("n1", "n2", "n3", "n4");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE),
            member("n4", PeerState.DEAD));
    ViewCoordinator first = viewCoordinator("n1");
    ViewCoordinator second = viewCoordinator("n2");
    nowNanos += SECOND;
    second.step();
    first.step();
    assertThat(nodes()).as("n1 wrote that n4 is gone, and dies").containsExactly("n1", "n2", "n3");
    long epoch = store.view.epoch();
    gossip =
        sees(
            member("n1", PeerState.DEAD),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE),
            member("n4", PeerState.DEAD));
    // This coordinator has a stale view. Its write is rejected, so it reloads and continues.
    second.step();
    second.step();
    second.step();
    assertThat(nodes()).containsExactly("n2", "n3");
    assertThat(store.view.epoch()).isEqualTo(epoch + 1);
    assertThat(slots("n2") + slots("n3")).isEqualTo(Slots.COUNT);
  }

  @Test
  void shouldTakeTheSlotsOfANodeThatLeft() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.LEFT));
    pass(viewCoordinator("n1"));
    assertThat(nodes()).containsExactly("n1");
  }

  /** Otherwise the node would remove the others from the shared view. */
  @Test
  void shouldWriteNothingWhenGossipReachesNoneOfTheStoresOtherMembers() {
    View shared = ShardsFixture.view("n2", "n3");
    store.view = shared;
    store.memberIds = Set.of("n1", "n2", "n3");
    gossip = sees(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    for (int i = 0; i < 60; i++) {
      pass(viewCoordinator);
    }
    assertThat(store.view).isSameAs(shared);
    // The last survivor may proceed, because no other member is left in the view store.
    store.memberIds = Set.of("n1");
    for (int i = 0; i < 15; i++) {
      pass(viewCoordinator);
    }
    assertThat(nodes()).containsExactly("n1");
  }

  @Test
  void shouldWriteNothingWhileImpairedOrInAMinorityOrTheViewStoreIsAway() {
    List<PeerStatus> members = List.of(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    gossip = new GossipLoop.Snapshot(members, true, true, 1);
    pass(viewCoordinator);
    gossip = new GossipLoop.Snapshot(members, false, false, 1);
    pass(viewCoordinator);
    gossip = new GossipLoop.Snapshot(members, false, true, 1);
    store.away = true;
    pass(viewCoordinator);
    assertThat(store.view).isNull();
    store.away = false;
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1");
  }

  @Test
  void shouldKeepANodeOfTheViewThatGossipHasNotMetForAWhile() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    for (int second = 0; second < 9; second++) {
      pass(viewCoordinator);
      assertThat(nodes()).as("after %s s", second).containsExactly("n1", "n2");
    }
    pass(viewCoordinator);
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1");
  }

  @Test
  void shouldWaitAsLongForANodeWhenItBecomesCoordinatorLater() {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    pass(viewCoordinator);
    // Another node coordinates for a while. This node then resumes, with a view that contains a
    // node it has not heard from.
    gossip = sees(member("n0", PeerState.ALIVE), member("n1", PeerState.ALIVE));
    nowNanos += 60 * SECOND;
    pass(viewCoordinator);
    store.view = ShardsFixture.after(store.view, "n1", "n2", "n3", "n4");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1", "n2", "n3", "n4");
    nowNanos += 11 * SECOND;
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1", "n2", "n3");
  }

  @Test
  void shouldReadAtOnceWhenSomebodyElseWasFirst() {
    gossip = sees(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    store.beaten = true;
    pass(viewCoordinator);
    assertThat(adopted).isEmpty();
    store.beaten = false;
    store.view = ShardsFixture.view("n1", "n2");
    int reads = store.viewReads;
    viewCoordinator.step();
    assertThat(store.viewReads).isEqualTo(reads + 1);
    assertThat(adopted.get(0).nodes()).hasSize(2);
  }

  @Test
  void shouldAskOneThingAtATime() {
    gossip = sees(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    store.holding = true;
    pass(viewCoordinator);
    pass(viewCoordinator);
    assertThat(store.viewReads).isEqualTo(1);
    store.answer();
    assertThat(adopted).hasSize(1);
  }

  @Test
  void shouldReadTheViewOnlyWhenItsEpochIsAnotherOne() {
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n2");
    for (int i = 0; i < 10; i++) {
      pass(viewCoordinator);
    }
    assertThat(store.viewReads).isEqualTo(1);
    store.view = ShardsFixture.after(store.view, "n2");
    store.failing = true;
    pass(viewCoordinator);
    store.failing = false;
    pass(viewCoordinator);
    assertThat(store.viewReads).as("again when a read failed").isEqualTo(3);
    assertThat(adopted).extracting(View::epoch).containsExactly(1L, 2L);
  }

  @Test
  void shouldWriteTheViewAgainThatTheViewStoreLost() {
    gossip = sees(member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    pass(viewCoordinator);
    store.view = null;
    pass(viewCoordinator);
    assertThat(nodes()).containsExactly("n1");
    assertThat(adopted).extracting(View::epoch).containsExactly(1L, 2L);
  }

  @Test
  void shouldNotGoBackToAnOlderView() {
    View first = ShardsFixture.view("n1", "n2");
    store.view = ShardsFixture.after(first, "n1");
    gossip = sees(member("n0", PeerState.ALIVE), member("n1", PeerState.ALIVE));
    ViewCoordinator viewCoordinator = viewCoordinator("n1");
    pass(viewCoordinator);
    store.view = first;
    pass(viewCoordinator);
    assertThat(adopted).extracting(View::epoch).containsExactly(2L);
  }

  @Test
  void shouldGoOnAloneOnTheSmallerSideAndComeBack() {
    store.view = ShardsFixture.view("n1", "n2", "n3", "n4", "n5");
    PeerStatus[] all = new PeerStatus[5];
    PeerStatus[] split = new PeerStatus[5];
    for (int i = 0; i < 5; i++) {
      all[i] = member("n" + (i + 1), PeerState.ALIVE);
      split[i] = member("n" + (i + 1), i < 3 ? PeerState.UNREACHABLE : PeerState.ALIVE);
    }
    gossip = sees(all);
    ViewCoordinator viewCoordinator = viewCoordinator("n4");
    pass(viewCoordinator);
    assertThat(adopted).hasSize(1);
    gossip = new GossipLoop.Snapshot(List.of(split), false, false, 1);
    for (int i = 0; i < 4; i++) {
      pass(viewCoordinator);
    }
    assertThat(adopted).as("a short cut is waited for").hasSize(1);
    for (int i = 0; i < 4; i++) {
      pass(viewCoordinator);
    }
    assertThat(adopted).hasSize(2);
    View own = adopted.get(1);
    assertThat(own.epoch()).isEqualTo(store.view.epoch());
    assertThat(own.nodes()).extracting(NodeInfo::id).containsExactly("n4", "n5");
    assertThat(store.written).as("the smaller side writes nothing").isEmpty();
    assertThat(store.dead).containsExactly("n1 1", "n2 1", "n3 1");

    gossip = sees(all);
    pass(viewCoordinator);
    assertThat(adopted).hasSize(3).last().isEqualTo(store.view);
    assertThat(before).last().isEqualTo(own);
  }

  @Test
  void shouldKeepTheFormatLevelAndGiveNoSlotsToANodeThatCannotReadIt() {
    store.view = ShardsFixture.view("n1").withFormatLevel(2);
    gossip =
        sees(reading("n1", 1, 3), reading("n2", 1, 1), reading("n3", 2, 3), reading("n4", 3, 3));
    pass(viewCoordinator("n1"));
    assertThat(nodes()).containsExactly("n1", "n3");
    assertThat(store.view.formatLevel()).isEqualTo(2);
  }

  private static PeerStatus reading(String id, int lowest, int highest) {
    Endpoint at = node(id).gossip();
    NodeInfo node = new NodeInfo(id, "", at, at, at, at, 0, 1, new FormatLevels(lowest, highest));
    return new PeerStatus(node, 1, PeerState.ALIVE, 0, 0, 0, false, true, false, false, "");
  }

  @Test
  void shouldContinueWithALocalViewWhileTheViewStoreIsAway() {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.ALIVE));
    ViewCoordinator first = viewCoordinator("n1");
    ViewCoordinator second = viewCoordinator("n2");
    pass(first);
    pass(second);
    adopted.clear();
    store.away = true;
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.DEAD));
    for (int i = 0; i < 10; i++) {
      pass(first);
      pass(second);
    }
    View local = ShardsFixture.after(store.view, "n1", "n2").withEpoch(1);
    assertThat(adopted).containsExactly(local, local);
    adopted.clear();
    store.away = false;
    for (int i = 0; i < 10; i++) {
      pass(second);
      pass(first);
    }
    assertThat(store.written).containsExactly(local.withEpoch(2));
    assertThat(adopted).as("no slot moves again").containsExactly(store.view, store.view);
  }

  @Test
  void shouldLeaveASilentNodeItsSlotsWhileTheViewStoreIsAway() {
    store.view = ShardsFixture.view("n1", "n2", "n3");
    gossip =
        sees(
            member("n1", PeerState.ALIVE),
            member("n2", PeerState.ALIVE),
            member("n3", PeerState.UNREACHABLE));
    ViewCoordinator first = viewCoordinator("n1");
    pass(first);
    store.away = true;
    for (int i = 0; i < 30; i++) {
      pass(first);
    }
    assertThat(adopted).containsExactly(store.view);
  }

  @Test
  void shouldRejoinAfterItsDeathThoughTheOthersHaveRestartedWithALowerEpoch() {
    SlotOwners slots = new SlotOwners("n2");
    ViewCoordinator viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, (previous, next) -> {}, () -> nowNanos);
    store.view = ShardsFixture.view("n1", "n2").withEpoch(17);
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    slots.outdate();

    store.view = store.view.withEpoch(1);
    store.memberIds = Set.of("n1", "n2");
    pass(viewCoordinator);

    assertThat(slots.isConfirmed()).isTrue();
    assertThat(store.view.epoch()).isEqualTo(18);
  }

  private ViewCoordinator cutOffFromN1(SlotOwners slots) {
    ViewCoordinator viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, (previous, next) -> {}, () -> nowNanos);
    store.view = ShardsFixture.view("n1", "n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    pass(viewCoordinator);
    store.away = true;
    gossip =
        new GossipLoop.Snapshot(
            List.of(member("n1", PeerState.UNREACHABLE), member("n2", PeerState.ALIVE)),
            false,
            false,
            1);
    return viewCoordinator;
  }

  @Test
  void shouldGoOnAloneEachTimeThatItIsCutOffAfterItsDeath() {
    SlotOwners slots = new SlotOwners("n2");
    ViewCoordinator viewCoordinator = cutOffFromN1(slots);
    for (int death = 0; death < 2; death++) {
      slots.outdate();
      for (int i = 0; i < 10; i++) {
        pass(viewCoordinator);
      }
      assertThat(slots.isOwnSide()).isTrue();
      assertThat(slots.view()).isEqualTo(ShardsFixture.view("n2"));
    }
  }

  @Test
  void shouldNotGoOnAloneAgainWhenTheEndOfThePartitionBringsNewsOfItsDeath() {
    SlotOwners slots = new SlotOwners("n2");
    ViewCoordinator viewCoordinator = cutOffFromN1(slots);
    for (int i = 0; i < 10; i++) {
      pass(viewCoordinator);
    }

    slots.outdate();
    pass(viewCoordinator);

    assertThat(slots.isOutdated()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldWaitForTheMajoritysViewAfterItHasGoneOnAloneSinceItsDeath(boolean isEmpty) {
    SlotOwners slots = new SlotOwners("n1");
    ViewCoordinator viewCoordinator =
        new ViewCoordinator(slots, store, () -> gossip, (previous, next) -> {}, () -> nowNanos);
    View old = ShardsFixture.view("n1", "n2", "n3");
    PeerStatus self = member("n1", PeerState.ALIVE);
    store.view = old;
    gossip = sees(self, member("n2", PeerState.ALIVE), member("n3", PeerState.ALIVE));
    pass(viewCoordinator);
    slots.outdate();
    store.view = isEmpty ? null : old;
    store.memberIds = Set.of("n1");
    gossip =
        new GossipLoop.Snapshot(
            List.of(self, member("n2", PeerState.UNREACHABLE), member("n3", PeerState.UNREACHABLE)),
            false,
            false,
            1);
    for (int i = 0; i < 10; i++) {
      pass(viewCoordinator);
    }

    // The others have not heard of its return, so they do not declare it dead again.
    PeerStatus third = member("n3", isEmpty ? PeerState.DEAD : PeerState.ALIVE);
    gossip = sees(self, member("n2", PeerState.ALIVE), third);
    for (int i = 0; i < 10; i++) {
      pass(viewCoordinator);
    }
    assertThat(store.written).isEmpty();
    assertThat(slots.isOutdated()).isTrue();

    store.view = ShardsFixture.after(old, "n2");
    pass(viewCoordinator);
    assertThat(slots.isConfirmed()).isTrue();
  }

  @Test
  void shouldGoOnAloneWhenItIsCutOffBeforeItGetsSlots() {
    store.view = ShardsFixture.view("n1");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator second = viewCoordinator("n2");
    pass(second);
    store.away = true;
    gossip =
        new GossipLoop.Snapshot(
            List.of(member("n1", PeerState.UNREACHABLE), member("n2", PeerState.ALIVE)),
            false,
            false,
            1);
    for (int i = 0; i < 10; i++) {
      pass(second);
    }
    assertThat(adopted).containsExactly(store.view, ShardsFixture.view("n2"));
  }

  @Test
  void shouldFollowAMergedViewStoreThatHasAnotherViewOfTheSameEpoch() {
    store.view = ShardsFixture.view("n2");
    store.memberIds = Set.of("n2");
    gossip = sees(member("n1", PeerState.ALIVE), member("n2", PeerState.ALIVE));
    ViewCoordinator second = viewCoordinator("n2");
    pass(second);
    View merged = ShardsFixture.view("n1", "n2");
    store.view = merged;
    store.memberIds = Set.of("n1", "n2");
    pass(second);
    assertThat(adopted).last().isEqualTo(merged.withEpoch(2)).isEqualTo(store.view);
  }
}
