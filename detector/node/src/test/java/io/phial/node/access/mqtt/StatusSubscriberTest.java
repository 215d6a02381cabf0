package io.phial.node.access.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.access.Await;
import io.phial.node.access.FakeFeed;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StatusSubscriberTest {
  private static final int PAGE = 5_000;

  private final Vertx vertx = Vertx.vertx();
  private final Context context = vertx.getOrCreateContext();
  private final FakeFeed feed = new FakeFeed();
  private final List<Message> sent = new ArrayList<>();
  private final ArrayDeque<Runnable> questions = new ArrayDeque<>();
  private final StatusSubscriber subscriber =
      new StatusSubscriber(new ReadySink(), feed, new HeldTurns(), context);

  /** Holds queries until the test releases them. */
  private final class HeldTurns implements StatusSubscriber.Turns {
    @Override
    public <T> Future<T> ask(Supplier<Future<T>> question) {
      Promise<T> answer = Promise.promise();
      questions.add(() -> question.get().onComplete(answer));
      return answer.future();
    }
  }

  private final class ReadySink implements StatusSubscriber.Sink {
    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(Message message) {
      sent.add(message);
    }

    @Override
    public void later(long millis, Runnable task) {}
  }

  @AfterEach
  void close() throws Exception {
    Await.completed(vertx.close());
  }

  private void onLoop(Runnable task) throws Exception {
    Promise<Void> done = Promise.promise();
    context.runOnContext(
        nothing -> {
          task.run();
          done.complete();
        });
    Await.completed(done.future());
  }

  private void answer() throws Exception {
    onLoop(() -> questions.remove().run());
    onLoop(() -> {});
  }

  private void subscribe(String filter) throws Exception {
    var subscription = new StatusSubscriber.Subscription(filter, 0, false);
    onLoop(() -> subscriber.add(subscription, true));
  }

  @Test
  void shouldSendNoFurtherPageAfterUnsubscribe() throws Exception {
    for (int i = 0; i <= PAGE; i++) {
      feed.set("client-" + i, "ALIVE");
    }
    onLoop(subscriber::pump);
    subscribe("#");
    answer();
    assertThat(sent.size()).isEqualTo(PAGE);
    onLoop(() -> assertThat(subscriber.remove("#")).isTrue());
    answer();
    assertThat(sent.size()).isEqualTo(PAGE);
    assertThat(questions).isEmpty();
  }

  @Test
  void shouldBeginAnewWhenSubscribedAgain() throws Exception {
    feed.set("a", "ALIVE");
    onLoop(subscriber::pump);
    subscribe("#");
    onLoop(() -> subscriber.remove("#"));
    subscribe("#");
    answer();
    assertThat(sent).isEmpty();
    answer();
    assertThat(sent.size()).isEqualTo(1);
  }

  /** The client's next beat produces no change event. */
  @Test
  void shouldTellOfAClientThatWasTakenOverAsItWas() throws Exception {
    feed.set("a", "UNKNOWN");
    onLoop(subscriber::pump);
    subscribe("#");
    answer();
    assertThat(sent)
        .extracting(message -> new String(message.payload(), StandardCharsets.UTF_8))
        .singleElement()
        .asString()
        .contains("\"verdict\":\"ALIVE\"");
  }
}
