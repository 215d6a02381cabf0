package io.phial.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.PayloadText;
import io.phial.core.spec.ClientSpec;
import io.phial.node.NodeFixture;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientPagesTest {
  private static final int CLIENTS = 9_000;

  private final ShardsFixture parts = new ShardsFixture("n1", new RecordingViewStore());
  private final ClientPages pages = new ClientPages(parts.shards, "n1");
  private final Vertx vertx = Vertx.vertx();

  @BeforeEach
  void start() throws Exception {
    parts.adopt(ShardsFixture.view("n1"));
    IntStream.range(0, CLIENTS).forEach(i -> parts.register(patient(id(i))));
    NodeFixture.await(parts.start(vertx));
  }

  @AfterEach
  void stop() throws Exception {
    NodeFixture.await(vertx.close());
  }

  private static ClientSpec patient(String id) {
    return ShardsFixture.udp(id).withSession(0, Duration.ofHours(1).toNanos());
  }

  private void add(String id) {
    parts.shards.ofId(id).command((loop, now) -> loop.shard().register(patient(id), now));
  }

  private void drop(String id) {
    parts.shards.ofId(id).command((loop, now) -> loop.shard().drop(loop.shard().rowOf(id)));
  }

  private static String id(int number) {
    return String.format(Locale.ROOT, "c%05d", number);
  }

  private static ClientsQuery query(int limit, String after) {
    return new ClientsQuery(null, limit, after, true, "");
  }

  private Future<ClientsResponse> page(ClientsQuery query) {
    return pages.page(query).map(NodeResult::value);
  }

  private static <T> T answer(Future<T> page) {
    return page.toCompletionStage().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  private static List<String> ids(ClientsResponse answer) {
    return answer.clients().stream().map(ClientJson::id).toList();
  }

  @Test
  void shouldListAllPageByPage() {
    List<String> all = new ArrayList<>();
    for (String after = ""; all.size() < CLIENTS; after = all.get(all.size() - 1)) {
      ClientsResponse page = answer(page(query(2_500, after)));
      assertThat(page.total()).isEqualTo(CLIENTS);
      assertThat(page.clients()).isNotEmpty();
      all.addAll(ids(page));
    }
    assertThat(all).isEqualTo(IntStream.range(0, CLIENTS).mapToObj(ClientPagesTest::id).toList());
  }

  @Test
  void shouldLetOtherTasksRunInBetween() {
    ShardLoop shard = parts.shards.all().get(0);
    Future<Boolean> wasComplete =
        shard
            .ask((loop, now) -> {
              Future<ClientsResponse> page = page(query(CLIENTS, ""));
              return loop.ask((again, later) -> page.isComplete());
            })
            .compose(asked -> asked);
    assertThat(answer(wasComplete)).isFalse();
  }

  @Test
  void shouldShowPayloadsAsTextOrBase64() {
    assertThat(PayloadText.of("{\"a\":1}".getBytes(StandardCharsets.UTF_8))).isEqualTo("{\"a\":1}");
    assertThat(PayloadText.of(new byte[] {(byte) 0xff, 0})).isEqualTo("base64:/wA=");
    assertThat(PayloadText.log(new byte[] {(byte) 0xff, (byte) 0xfc})).isEqualTo("\uFFFD\uFFFD");
    byte[] log = "\033[1;31mcafé is full\033[0m".getBytes(StandardCharsets.ISO_8859_1);
    assertThat(PayloadText.log(log)).isEqualTo("caf\uFFFD is full");
  }

  @Test
  void shouldFillThePageThoughSomeOfItGoMeanwhile() {
    Future<ClientsResponse> page = page(query(1_000, ""));
    for (int i = 0; i < 100; i++) {
      String id = id(i);
      parts.shards.ofId(id).later(1 + i / 20, (loop, now) -> drop(id));
    }
    assertThat(answer(page).clients()).hasSize(1_000);
  }

  @Test
  void shouldMissNobodyAndRepeatNobodyWhileRowsMove() {
    for (int i = 0; i < CLIENTS; i++) {
      if (i % 10 != 0) {
        drop(id(i));
      }
    }
    for (int i = 0; i < 20; i++) {
      Future<ClientsResponse> page = page(query(CLIENTS, ""));
      assertThat(ids(answer(page))).hasSize(CLIENTS / 10).doesNotHaveDuplicates();
    }
  }

  @Test
  void shouldTellTheTotalAloneWithoutLooking() {
    parts
        .shards
        .ofId(id(3))
        .command((loop, now) -> loop.shard().onGoodbye(loop.shard().rowOf(id(3)), now));
    Future<ClientsResponse> all = page(query(0, ""));
    Future<ClientsResponse> left = page(new ClientsQuery(Verdict.LEFT, 0, "", true, ""));
    Future<ClientsResponse> some = page(new ClientsQuery(null, 0, "", true, "c0000*"));

    assertThat(answer(all)).isEqualTo(new ClientsResponse(CLIENTS, false, List.of()));
    assertThat(answer(left)).isEqualTo(new ClientsResponse(1, false, List.of()));
    assertThat(answer(some)).isEqualTo(new ClientsResponse(10, false, List.of()));
  }

  @Test
  void shouldMatchWholeSegmentsUnlessThePrefixIsOpenEnded() {
    for (String id : List.of("eu/db", "eu/db/0", "eu/db-old/0", "eu/dbadmin/0")) {
      add(id);
    }
    assertThat(idsWith("eu/db")).containsExactly("eu/db", "eu/db/0");
    assertThat(idsWith("eu/db/")).containsExactly("eu/db/0");
    assertThat(idsWith("eu/db-")).containsExactly("eu/db-old/0");
    assertThat(idsWith("eu/db*")).hasSize(4);
  }

  @Test
  void shouldPageAndCountOnlyWhatTheCallerMayRead() {
    for (String id : List.of("eu/db/0", "eu/db/1", "eu/dbadmin/0", "us/0")) {
      add(id);
    }
    Rights rights = new Rights("a", List.of(), List.of("eu/db", "us/", "us/0"), false, 0);
    assertThat(answer(page(query(0, "").within(rights))).total()).isEqualTo(3);
    assertThat(ids(answer(page(query(2, "eu/db/0").within(rights).asLocal()))))
        .containsExactly("eu/db/1", "us/0");
    assertThat(answer(page(new ClientsQuery(null, 9, "", true, "eu/dba*").within(rights))).total())
        .isZero();
  }

  private List<String> idsWith(String prefix) {
    return answer(page(new ClientsQuery(null, 9, "", true, prefix))).clients().stream()
        .map(ClientJson::id)
        .toList();
  }
}
