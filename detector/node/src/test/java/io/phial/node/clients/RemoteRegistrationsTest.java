package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.RecordingBus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RemoteRegistrationsTest {
  private final RecordingBus bus = new RecordingBus();
  private final RecordingBus owner = new RecordingBus();
  private final List<Buffer> requests = new ArrayList<>();
  private final List<Promise<Buffer>> answers = new ArrayList<>();
  private final RemoteRegistrations remote = new RemoteRegistrations(bus);

  RemoteRegistrationsTest() {
    bus.others.put("n2", owner);
    owner.serve(
        RemoteRegistrations.REGISTER,
        request -> {
          requests.add(request);
          answers.add(Promise.promise());
          return answers.get(answers.size() - 1).future();
        });
  }

  private List<Future<Registration>> register(int count) {
    List<Future<Registration>> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(remote.register("n2", udp("c" + i), Caller.UNKNOWN));
    }
    return all;
  }

  /** Answers each client with the number in its name, and refuses those that end in 3. */
  private void answer(int request) {
    RemoteRegistrations.answer(
            requests.get(request),
            (spec, address) -> {
              int number = Integer.parseInt(spec.id().substring(1));
              return Future.succeededFuture(
                  number % 10 == 3
                      ? new Registration.Refused("node full", 7)
                      : new Registration.Accepted(number + 1));
            })
        .onSuccess(answers.get(request)::complete);
  }

  @Test
  void shouldSendACrowdInFewRequestsAndGiveEachItsOwnAnswer() {
    List<Future<Registration>> all = register(1_000);
    assertThat(requests).as("under way at once").hasSize(2);
    for (int i = 0; i < requests.size(); i++) {
      answer(i);
    }
    assertThat(requests).hasSize(4);
    for (int i = 0; i < all.size(); i++) {
      Registration expected =
          i % 10 == 3 ? new Registration.Refused("node full", 7) : new Registration.Accepted(i + 1);
      assertThat(all.get(i).result()).isEqualTo(expected);
    }
  }

  @Test
  void shouldRefuseAllThatWaitWhenTheOwnerIsNotReached() {
    List<Future<Registration>> all = register(10);
    answers.get(0).fail("late");
    answers.get(1).fail("late");
    assertThat(all)
        .allMatch(
            answer -> answer.result().equals(new Registration.Refused("owner not reached", 500)));
    assertThat(requests).hasSize(2);
    List<Future<Registration>> later = register(1);
    answer(2);
    assertThat(later.get(0).result()).isEqualTo(new Registration.Accepted(1));
  }

  @Test
  void shouldBoundWhatWaits() {
    List<Future<Registration>> all = register(10_000);
    assertThat(all.get(all.size() - 1).result())
        .isEqualTo(new Registration.Refused("owner busy", 500));
    assertThat(all.stream().filter(answer -> !answer.isComplete())).hasSize(8_194);
  }

  @Test
  void shouldRefuseAMalformedRequest() {
    Buffer broken = Buffer.buffer().appendUnsignedShort(9).appendByte((byte) 1);
    assertThatThrownBy(
            () ->
                RemoteRegistrations.answer(broken, (spec, address) -> Future.failedFuture("never")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("batch is truncated");
  }
}
