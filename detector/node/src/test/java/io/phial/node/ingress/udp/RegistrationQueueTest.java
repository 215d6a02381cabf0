package io.phial.node.ingress.udp;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.protocol.RegistrationMessage.Hello;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegistrationQueueTest {
  private static final InetSocketAddress SENDER =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
  private static final long HELLO_NANOS = 1_000_000;
  private static final int IN_A_TURN = (int) (RegistrationQueue.TURN_NANOS_MAX / HELLO_NANOS);

  private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
  private static final int HELLOS_MAX = 100;

  private final List<Long> pauses = new ArrayList<>();
  private final List<Long> taken = new ArrayList<>();
  private long nowNanos = Long.MAX_VALUE - HELLO_NANOS;
  private int dropped;
  private boolean busy;
  private final RegistrationQueue queue =
      new RegistrationQueue(
          HELLOS_MAX,
          new RegistrationQueue.Sink() {
            @Override
            public void onHello(Hello hello, InetSocketAddress sender) {
              taken.add(hello.nonce());
              nowNanos += HELLO_NANOS;
            }

            @Override
            public void onDropped() {
              dropped++;
            }

            @Override
            public boolean isBusy() {
              return busy;
            }
          },
          (nanos, task) -> {
            pauses.add(nanos);
            turns.add(task);
          },
          () -> nowNanos);

  private void add(int number) {
    queue.add(new Hello(number, 7, 1, 0, "a"), SENDER);
  }

  private void add(int from, int until) {
    for (int i = from; i < until; i++) {
      add(i);
    }
  }

  @Test
  void shouldTakeHellosForAFewMillisecondsInEachTurn() {
    add(0, IN_A_TURN + 1);
    assertThat(taken).isEmpty();
    turns.remove().run();
    assertThat(taken).hasSize(IN_A_TURN).startsWith(0L, 1L);
    turns.remove().run();
    assertThat(taken).hasSize(IN_A_TURN + 1);
    assertThat(turns).as("turns without work").isEmpty();
    add(7);
    turns.remove().run();
    assertThat(taken).endsWith(7L);
    assertThat(dropped).isZero();
  }

  @Test
  void shouldTakeFewWhileTheDeskIsBusy() {
    busy = true;
    add(0, 3 * RegistrationQueue.BUSY_TURN);
    turns.remove().run();
    assertThat(taken).hasSize(RegistrationQueue.BUSY_TURN);
    assertThat(pauses).containsExactly(1L, RegistrationQueue.PAUSE_NANOS);
    busy = false;
    turns.remove().run();
    assertThat(taken).hasSize(RegistrationQueue.BUSY_TURN + IN_A_TURN);
  }

  @Test
  void shouldDropWhatFindsNoRoom() {
    add(0, HELLOS_MAX);
    assertThat(dropped).isZero();
    add(HELLOS_MAX);
    assertThat(dropped).isEqualTo(1);
    turns.remove().run();
    add(HELLOS_MAX);
    assertThat(dropped).isEqualTo(1);
  }

  @Test
  void shouldKeepThePlaceOfOneThatAsksAgain() {
    add(0, 3);
    add(0, 3);
    turns.remove().run();
    assertThat(taken).containsExactly(0L, 1L, 2L);
    add(0);
    turns.remove().run();
    assertThat(taken).containsExactly(0L, 1L, 2L, 0L);
    assertThat(dropped).isZero();
  }
}
