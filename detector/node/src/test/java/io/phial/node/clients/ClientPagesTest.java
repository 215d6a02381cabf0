package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.api.ClientRow;
import io.phial.node.api.ClientsAnswer;
import io.phial.node.api.ClientsQuery;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientPagesTest {
  private static final int CLIENTS = 9_000;

  private final ShardsFixture parts = new ShardsFixture("n1", new RecordingStore());
  private final ClientPages pages = new ClientPages(parts.clients, "n1");
  private final List<Connected> connections = new ArrayList<>();

  @BeforeEach
  void start() {
    parts.adopt(ShardsFixture.view("n1"));
    for (int i = 0; i < CLIENTS; i++) {
      connections.add(
          parts.clientRouter.connect(ShardsFixture.tcp(id(i)), (client, refused) -> {}));
      parts.turn();
    }
  }

  private static String id(int number) {
    return String.format(Locale.ROOT, "c%05d", number);
  }

  private static ClientsQuery query(int limit, String after) {
    return new ClientsQuery(null, limit, after, true, "");
  }

  /** Runs the shards until the page is complete. */
  private ClientsAnswer answer(Future<ClientsAnswer> page) {
    for (int i = 0; i < 1_000 && !page.isComplete(); i++) {
      parts.pass(Duration.ofMillis(10));
    }
    return page.result();
  }

  private static List<String> ids(ClientsAnswer answer) {
    return answer.clients().stream().map(ClientRow::id).toList();
  }

  @Test
  void shouldListAllPageByPage() {
    List<String> all = new ArrayList<>();
    for (String after = ""; all.size() < CLIENTS; after = all.get(all.size() - 1)) {
      ClientsAnswer page = answer(pages.page(query(2_500, after)));
      assertThat(page.total()).isEqualTo(CLIENTS);
      assertThat(page.clients()).isNotEmpty();
      all.addAll(ids(page));
    }
    assertThat(all).isEqualTo(IntStream.range(0, CLIENTS).mapToObj(ClientPagesTest::id).toList());
  }

  @Test
  void shouldLetOtherTasksRunInBetween() {
    Future<ClientsAnswer> page = pages.page(query(CLIENTS, ""));
    parts.turn();
    assertThat(page.isComplete()).isFalse();
    assertThat(answer(page).clients()).hasSize(CLIENTS);
  }

  @Test
  void shouldFillThePageThoughSomeOfItGoMeanwhile() {
    Future<ClientsAnswer> page = pages.page(query(1_000, ""));
    while (connections.size() > CLIENTS - 100) {
      parts.pass(Duration.ofMillis(10));
      connections.remove(0).dropped();
    }
    assertThat(answer(page).clients()).hasSize(1_000);
  }

  @Test
  void shouldMissNobodyAndRepeatNobodyWhileRowsMove() {
    for (int i = 0; i < CLIENTS; i++) {
      if (i % 10 != 0) {
        connections.get(i).dropped();
        parts.turn();
      }
    }
    for (int i = 0; i < 20; i++) {
      Future<ClientsAnswer> page = pages.page(query(CLIENTS, ""));
      assertThat(ids(answer(page))).hasSize(CLIENTS / 10).doesNotHaveDuplicates();
    }
  }

  @Test
  void shouldTellTheTotalAloneWithoutLooking() {
    connections.get(3).goodbye();
    Future<ClientsAnswer> all = pages.page(query(0, ""));
    Future<ClientsAnswer> left = pages.page(new ClientsQuery(Verdict.LEFT, 0, "", true, ""));
    Future<ClientsAnswer> some = pages.page(new ClientsQuery(null, 0, "", true, "c0000*"));
    parts.turn();
    assertThat(all.result()).isEqualTo(new ClientsAnswer(CLIENTS, false, List.of()));
    assertThat(left.result()).isEqualTo(new ClientsAnswer(1, false, List.of()));
    assertThat(answer(some)).isEqualTo(new ClientsAnswer(10, false, List.of()));
  }

  @Test
  void shouldMatchWholeSegmentsUnlessThePrefixIsOpenEnded() {
    for (String id : List.of("eu/db", "eu/db/0", "eu/db-old/0", "eu/dbadmin/0")) {
      parts.register(ShardsFixture.udp(id));
    }
    assertThat(idsWith("eu/db")).containsExactly("eu/db", "eu/db/0");
    assertThat(idsWith("eu/db/")).containsExactly("eu/db/0");
    assertThat(idsWith("eu/db-")).containsExactly("eu/db-old/0");
    assertThat(idsWith("eu/db*")).hasSize(4);
  }

  @Test
  void shouldPageAndCountOnlyWhatTheCallerMayRead() {
    for (String id : List.of("eu/db/0", "eu/db/1", "eu/dbadmin/0", "us/0")) {
      parts.register(ShardsFixture.udp(id));
    }
    Rights rights = new Rights("a", List.of(), List.of("eu/db", "us/", "us/0"), false, 0);
    assertThat(answer(pages.page(query(0, "").within(rights))).total()).isEqualTo(3);
    assertThat(ids(answer(pages.page(query(2, "eu/db/0").within(rights).asLocal()))))
        .containsExactly("eu/db/1", "us/0");
    assertThat(
            answer(pages.page(new ClientsQuery(null, 9, "", true, "eu/dba*").within(rights)))
                .total())
        .isZero();
  }

  private List<String> idsWith(String prefix) {
    return answer(pages.page(new ClientsQuery(null, 9, "", true, prefix))).clients().stream()
        .map(ClientRow::id)
        .toList();
  }
}
