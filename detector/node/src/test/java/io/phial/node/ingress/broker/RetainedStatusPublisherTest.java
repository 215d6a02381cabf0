package io.phial.node.ingress.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.FakeFeed;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** During a partition, each side has a node that writes to the broker. */
class RetainedStatusPublisherTest {
  private static final String STATUS = "phial/clients/plug/status";

  private final FakeFeed feed = new FakeFeed();
  private final Context idleLoop =
      (Context)
          Proxy.newProxyInstance(
              Context.class.getClassLoader(),
              new Class<?>[] {Context.class},
              (proxy, method, arguments) -> null);
  private boolean confirmed;
  private final RetainedStatusPublisher statuses =
      new RetainedStatusPublisher(
          idleLoop,
          feed,
          Rights.ALL,
          /* isForDevicesOnly= */ false,
          () -> confirmed,
          new SimpleMeterRegistry().counter("dropped"));

  private List<String> topicsWrittenFor(String verdict) {
    List<String> topics = new ArrayList<>();
    feed.set("plug", verdict);
    statuses.step((topic, payload) -> topics.add(topic));
    return topics;
  }

  @Test
  void shouldNotFightOverATopicWhileCutOff() {
    assertThat(topicsWrittenFor("DEAD")).contains(STATUS);
    statuses.take(STATUS, Buffer.buffer("{\"verdict\":\"ALIVE\"}"));
    assertThat(topicsWrittenFor("DEAD")).isEmpty();
    confirmed = true;
    assertThat(topicsWrittenFor("DEAD")).containsExactly(STATUS);
  }

  @Test
  void shouldWriteAStatusAgainThatTheOtherSideCleared() {
    topicsWrittenFor("ALIVE");
    statuses.take(STATUS, Buffer.buffer());
    confirmed = true;
    assertThat(topicsWrittenFor("ALIVE")).containsExactly(STATUS);
  }
}
