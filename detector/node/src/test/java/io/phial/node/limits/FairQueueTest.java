package io.phial.node.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private final List<String> begun = new ArrayList<>();
  private final List<Promise<Void>> running = new ArrayList<>();
  private FairQueue queue = new FairQueue("things", 8, 10);

  private List<Future<Void>> offer(String holder, int count) {
    return Stream.generate(() ->
            queue.run(
                holder,
                () -> {
                  begun.add(holder);
                  return Future.<Void>future(running::add);
                }))
        .limit(count)
        .toList();
  }

  @Test
  void shouldLeavePlacesForOthers() {
    offer("shop", 100);
    assertThat(begun).hasSize(6);

    offer("bank", 1);
    assertThat(begun).endsWith("bank");
  }

  @Test
  void shouldGiveAFreePlaceToTheHolderWithTheFewest() {
    offer("shop", 10);
    offer("kiosk", 4);
    offer("bank", 1);
    assertThat(begun).hasSize(8).doesNotContain("bank");

    running.get(0).fail("it may also fail");

    assertThat(begun).hasSize(9).endsWith("bank");
  }

  @Test
  void shouldRefuseTheHolderWithTheLongestLine() {
    List<Future<Void>> flood = offer("shop", 16);
    offer("kiosk", 2);

    assertThat(offer("bank", 1)).noneMatch(Future::isComplete);
    assertThat(flood.subList(0, 15)).noneMatch(Future::isComplete);
    assertThat(flood.get(15).cause())
        .isInstanceOf(FairQueue.FullException.class)
        .hasMessageStartingWith("too many things: a node runs 8 at once and lets 10 wait");
  }

  @Test
  void shouldDropALongLineOfCallersWhoHaveGoneWithoutRecursion() {
    queue = new FairQueue("things", 1, 100_000);
    offer("shop", 1);
    for (int i = 0; i < 99_000; i++) {
      queue.run("shop", () -> false, () -> Future.succeededFuture(begun.add("gone")));
    }
    offer("shop", 1);

    running.get(0).complete();

    assertThat(begun).containsExactly("shop", "shop");
  }

  @Test
  void shouldFreeThePlaceOfWorkThatThrows() {
    queue = new FairQueue("things", 1, 0);
    Future<?> broken = queue.run("shop", () -> Future.succeededFuture(begun.get(0)));

    assertThat(broken.cause()).isInstanceOf(IndexOutOfBoundsException.class);
    assertThat(offer("shop", 2)).map(Future::failed).containsExactly(false, true);
  }
}
