package io.phial.client.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CachedGroupStateTest {
  private final CachedGroupState list = new CachedGroupState(8);

  private List<String> update(long second, boolean partial, String... ids) {
    List<WatchedClient> clients =
        Stream.of(ids).map(id -> new WatchedClient(id, Verdict.ALIVE, 0, "", 0, null)).toList();
    list.update(
        new ResponseParser.Listing(clients, ids.length, partial, "n"),
        TimeUnit.SECONDS.toNanos(second),
        null);
    return list.current(null).stream().map(client -> client.id() + " " + client.verdict()).toList();
  }

  @Test
  void shouldNotKeepAClientAliveThatPartialListsHaveLackedForLong() {
    update(100, false, "a", "b");
    assertThat(update(140, true, "b")).contains("a ALIVE");
    assertThat(update(180, true, "b")).containsExactly("b ALIVE", "a UNKNOWN");
  }
}
