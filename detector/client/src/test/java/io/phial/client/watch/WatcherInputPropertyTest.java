package io.phial.client.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Fuzz;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class WatcherInputPropertyTest {
  private static final List<byte[]> VALID =
      Stream.of(
              FakeNode.list(false, "a ALIVE 0.5", "b DEAD 9"),
              "{'at':1,'id':'a','to':'DEAD','number':2,'missed':3,'payload':'x'}",
              "null")
          .map(text -> text.replace('\'', '"').getBytes(StandardCharsets.UTF_8))
          .toList();

  @Property(tries = 10_000)
  void shouldReadAnAnswerOrRefuseIt(@ForAll long seed) {
    byte[] input = new Fuzz(seed).bytes(VALID);
    Fuzz.check(
        input,
        bytes -> ResponseParser.listing(new ByteArrayInputStream(bytes), 9, "n1"),
        IOException.class);
    Fuzz.check(
        input, bytes -> ResponseParser.client(new ByteArrayInputStream(bytes)), IOException.class);
    Fuzz.check(
        input,
        bytes -> ResponseParser.event(new String(bytes, StandardCharsets.UTF_8)),
        IOException.class);
  }

  @Example
  void shouldPassALateEventWhenAFilterLeavesGaps() {
    SeenEvents seen = new SeenEvents();
    for (long number = 0; number < 1_000_000; number += 7) {
      assertThat(seen.add("n1", number)).isTrue();
    }
    assertThat(seen.add("n1", 3)).isTrue();
    assertThat(seen.add("n1", 7)).isFalse();
  }

  @Example
  void shouldRepeatAnEventRatherThanDropItWhenFull() {
    SeenEvents seen = new SeenEvents();
    for (int run = 0; run < 10_000; run++) {
      seen.add("n" + run, 1);
    }
    assertThat(seen.add("n0", 1)).isTrue();
    assertThat(seen.add("n9999", 1)).isFalse();
  }

  @Property(tries = 50)
  void shouldRecogniseRepeatedEventsLikeASet(@ForAll long seed) {
    SeenEvents seen = new SeenEvents();
    Set<Long> model = new HashSet<>();
    new SplittableRandom(seed)
        .longs(4_000, -3_000, 3_000)
        .forEach(number -> assertThat(seen.add("n1", number)).isEqualTo(model.add(number)));
  }
}
