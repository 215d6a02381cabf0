package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeAddressesTest {
  private static final long SECOND = 1_000_000_000L;
  private static final List<Endpoint> NODES = List.of(new Endpoint("localhost", 7070));

  private final ArrayDeque<Runnable> lookups = new ArrayDeque<>();
  private final Semaphore lookedUp = new Semaphore(0);

  @Test
  void shouldLookUpAgainAfterASecondOfFailedAttempts() throws Exception {
    NodeAddresses addresses =
        new NodeAddresses(BeatLoop.shared(), NODES, node -> lookedUp.release(), lookups::add);
    addresses.refresh(0, 0);
    lookups.remove().run();
    assertThat(lookedUp.tryAcquire(30, TimeUnit.SECONDS)).isTrue();

    addresses.refresh(0, SECOND / 2);
    assertThat(lookups).isEmpty();
    addresses.refresh(0, SECOND);
    assertThat(lookups).hasSize(1);
  }

  @Test
  void shouldNotWaitForALookUpWhereAnAddressIsKnown() throws Exception {
    NodeAddresses addresses =
        new NodeAddresses(BeatLoop.shared(), NODES, node -> lookedUp.release(), lookups::add);
    addresses.refresh(0, 0);
    assertThat(addresses.isAwaited(0)).isTrue();
    lookups.remove().run();
    assertThat(lookedUp.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    assertThat(addresses.of(0)).isNotNull();

    addresses.refresh(0, 10 * SECOND);
    assertThat(lookups).as("a look-up that hangs").hasSize(1);
    assertThat(addresses.of(0)).isNotNull();
    assertThat(addresses.isAwaited(0)).isFalse();
  }

  @Test
  void shouldGoOnWhenThereIsNoThreadForALookUp() {
    NodeAddresses addresses =
        new NodeAddresses(
            BeatLoop.shared(),
            NODES,
            node -> lookedUp.release(),
            task -> {
              throw new OutOfMemoryError("unable to create native thread");
            });
    addresses.refresh(0, 0);
    assertThat(addresses.isAwaited(0)).isFalse();
    assertThat(addresses.of(0)).isNull();
  }
}
