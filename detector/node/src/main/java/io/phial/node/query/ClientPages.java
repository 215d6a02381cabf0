package io.phial.node.query;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.PayloadText;
import io.phial.core.health.Health;
import io.phial.core.placement.Slots;
import io.phial.core.record.Evidence;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.GroupsResponse;
import io.phial.node.owner.LatestPayloads;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists and counts the clients that this node judges. Each shard first finds the ids of the page,
 * then builds their JSON. Both steps run in short chunks so that the event loop keeps handling
 * beats. A page is therefore not a consistent snapshot. Thread-safe.
 */
final class ClientPages implements GroupScan.Source {
  /** Rows scanned per chunk. Takes well under a millisecond after JIT compilation. */
  private static final int LOOKS = 2_048;

  /** A chunk scans up to this many times as far while few rows match, because those are cheap. */
  private static final int SPARSE_FACTOR = 4;

  /**
   * JSON objects built per chunk. Building one costs at least ten times as much as scanning a row.
   */
  private static final int ROWS = 128;

  /** Extra ids that replace clients that change before their JSON is built. */
  private static final int SPARE = 256;

  private static final long PAUSE_MILLIS = 1;

  private final Shards clients;
  private final String selfId;

  ClientPages(Shards clients, String selfId) {
    this.clients = clients;
    this.selfId = selfId;
  }

  /** Returns one page, sorted by id. Fails if a shard is overloaded. */
  Future<NodeResult<ClientsResponse>> page(ClientsQuery query) {
    List<Search> searches =
        clients.all().stream().map(shard -> new Search(shard, query, null)).toList();
    return run(searches).compose(slots -> rows(query, searches, slots));
  }

  @Override
  public Future<NodeResult<GroupsResponse>> count(GroupCounts.Query wanted) {
    ClientsQuery query = new ClientsQuery(null, 0, "", true, wanted.prefix(), wanted.readable());
    List<GroupCounts> tallies = new ArrayList<>();
    List<Search> searches = new ArrayList<>();
    for (ShardLoop shard : clients.all()) {
      GroupCounts groupCounts = new GroupCounts(wanted);
      tallies.add(groupCounts);
      searches.add(new Search(shard, query, groupCounts));
    }
    return run(searches)
        .map(slots -> {
          var answers = tallies.stream().map(GroupCounts::answer).toList();
          return new NodeResult<>(GroupsResponse.sum(answers, false, wanted.limit()), slots);
        });
  }

  @Override
  public int size() {
    return clients.size();
  }

  @Override
  public int loadedSlots() {
    return clients.loadedSlots();
  }

  private Future<NodeResult<ClientsResponse>> rows(
      ClientsQuery query, List<Search> searches, int slotsSearched) {
    List<String> ids =
        searches.stream()
            .flatMap(search -> search.page.stream())
            .sorted()
            .limit(roomOf(query))
            .toList();
    List<JsonBuilder> parts =
        clients.all().stream().map(shard -> new JsonBuilder(shard, query, ids)).toList();
    long total = searches.stream().mapToLong(search -> search.total).sum();
    return run(parts)
        .map(slots -> {
          List<ClientJson> rows =
              parts.stream()
                  .flatMap(part -> part.made.stream())
                  .sorted(Comparator.comparing(ClientJson::id))
                  .limit(query.limit())
                  .toList();
          return new NodeResult<>(
              new ClientsResponse(total, false, rows), Shards.steadySlots(slotsSearched, slots));
        });
  }

  private static int roomOf(ClientsQuery query) {
    return query.limit() == 0 ? 0 : query.limit() + SPARE;
  }

  /** Work that runs in chunks on a shard's thread. */
  private interface ChunkedTask {
    /** Runs the next chunk and returns whether more remain. */
    boolean next(long nowNanos);
  }

  /** Runs one piece of work on each shard, and returns how many slots were loaded throughout. */
  private Future<Integer> run(List<? extends ChunkedTask> byShard) {
    List<Future<Integer>> ends = new ArrayList<>();
    for (ChunkedTask work : byShard) {
      ShardLoop shard = clients.all().get(ends.size());
      Promise<Integer> end = Promise.promise();
      ends.add(end.future());
      if (!shard.offer((own, now) -> step(own, work, own.owner().loadedSlots(), end, now))) {
        end.fail("shard overloaded");
      }
    }
    return Future.all(ends)
        .map(done -> ends.stream().map(Future::result).reduce(Shards::steadySlots).orElse(0));
  }

  private static void step(
      ShardLoop shard, ChunkedTask work, int slotsSoFar, Promise<Integer> end, long nowNanos) {
    int slots = Shards.steadySlots(slotsSoFar, shard.owner().loadedSlots());
    try {
      if (work.next(nowNanos)) {
        shard.later(PAUSE_MILLIS, (asked, now) -> step(asked, work, slots, end, now));
      } else {
        end.complete(slots);
      }
    } catch (RuntimeException e) {
      end.fail(e);
    }
  }

  /** Finds a bounded number of the lowest ids after the previous page, and counts all matches. */
  private static final class Search implements ChunkedTask {
    private final ShardLoop shard;
    private final ClientsQuery query;
    // A set, because the scan can see a client twice if it moves to another row.
    private final TreeSet<String> page = new TreeSet<>();
    private final byte[] start;
    private final byte[] part;
    private final byte[][] readableStarts;
    private final @Nullable GroupCounts groupCounts;
    private int bound = Integer.MAX_VALUE;
    private long total;
    private int idsRead;

    Search(ShardLoop shard, ClientsQuery query, @Nullable GroupCounts groupCounts) {
      this.shard = shard;
      this.query = query;
      this.start = startOf(query.prefix());
      this.part = query.search().getBytes(StandardCharsets.UTF_8);
      this.readableStarts = query.readable().stream().map(Search::startOf).toArray(byte[][]::new);
      this.groupCounts = groupCounts;
    }

    // Rules out most rows without building their ids.
    private boolean mayBeReadable(Shard rows, int row) {
      for (byte[] readable : readableStarts) {
        if (rows.idStartsWith(row, readable)) {
          return true;
        }
      }
      return false;
    }

    private static byte[] startOf(String prefix) {
      int length = prefix.length() - (prefix.endsWith("*") ? 1 : 0);
      return prefix.substring(0, length).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean next(long nowNanos) {
      Shard rows = shard.shard();
      if (groupCounts == null
          && query.limit() == 0
          && query.prefix().isEmpty()
          && part.length == 0
          && query.readable().contains("*")) {
        Verdict verdict = query.verdict();
        total = verdict == null ? rows.size() : rows.count(verdict);
        return false;
      }
      idsRead = 0;
      for (int i = 0; i < SPARSE_FACTOR && bound > 0 && idsRead < LOOKS; i++) {
        bound = rows.forEachRowBelow(bound, LOOKS, row -> look(rows, row, nowNanos));
      }
      return bound > 0;
    }

    private void look(Shard rows, int row, long nowNanos) {
      if (!query.matches(rows.verdict(row))
          || !rows.idStartsWith(row, start)
          || !rows.idContains(row, part)
          || !mayBeReadable(rows, row)) {
        return;
      }
      idsRead++;
      String id = rows.id(row);
      if (!query.selects(id)) {
        return;
      }
      total++;
      if (groupCounts != null) {
        groupCounts.add(id, rows.verdict(row), shard.health().isLiveMember(row, id, nowNanos));
      }
      boolean fits =
          page.size() < roomOf(query) || (!page.isEmpty() && id.compareTo(page.last()) < 0);
      if (fits && id.compareTo(query.after()) > 0) {
        page.add(id);
        if (page.size() > roomOf(query)) {
          page.pollLast();
        }
      }
    }
  }

  /** Builds the JSON for a shard's ids, skipping clients that are gone or no longer match. */
  private final class JsonBuilder implements ChunkedTask {
    private final ShardLoop shard;
    private final ClientsQuery query;
    private final List<String> ids;
    private final List<ClientJson> made = new ArrayList<>();
    private int done;

    JsonBuilder(ShardLoop shard, ClientsQuery query, List<String> all) {
      this.shard = shard;
      this.query = query;
      this.ids = all.stream().filter(id -> clients.ofId(id) == shard).toList();
    }

    @Override
    public boolean next(long nowNanos) {
      int until = Math.min(ids.size(), done + ROWS);
      for (; done < until; done++) {
        int row = shard.shard().rowOf(ids.get(done));
        if (row != Shard.NONE && query.matches(shard.shard().verdict(row))) {
          made.add(rowOf(shard, row, /* isPartial= */ false, nowNanos).inList());
        }
      }
      return done < ids.size();
    }
  }

  /** Returns everything this node knows about a client. Shard thread only. */
  ClientJson rowOf(ShardLoop shard, int row, boolean isPartial, long nowNanos) {
    ClientSnapshot client = shard.shard().snapshot(row, nowNanos);
    String id = client.spec().id();
    ConnectionDetails connection = shard.owner().connection(row);
    LatestPayloads.Payload latest = shard.payloads().of(id);
    String protocol = connection == null ? null : connection.protocol();
    if (client.spec().preferences().viaBroker()) {
      protocol = "broker";
    }
    // A client with a session has switched to datagrams since its last request.
    if (protocol == null && client.spec().session() == 0) {
      if (latest != null && !latest.protocol().isEmpty()) {
        protocol = latest.protocol();
      } else if (client.spec().transport() == Transport.UDP
          && (client.beats() > 0 || client.verdict() == Verdict.ALIVE || hasReported(shard, id))) {
        // A record names no protocol. Only HTTP needs neither a session nor a connection.
        protocol = "http";
      }
    }
    boolean hasPayload = latest != null && latest.bytes().length > 0;
    Health health = shard.health().of(row, id, nowNanos);
    ClientJson judged =
        ClientJson.of(
            client,
            selfId,
            Slots.slotOf(id),
            Stream.ofNullable(shard.lastVerdicts().of(id)).toList(),
            health,
            shard.health().reason(client, health));
    return judged.with(
        protocol,
        profileOf(client.spec()),
        hasPayload ? PayloadText.of(client.spec(), Objects.requireNonNull(latest).bytes()) : null,
        hasPayload
            ? Math.max(0, (nowNanos - Objects.requireNonNull(latest).atNanos()) / 1_000_000)
            : null,
        shard.duplicates().addresses(id, nowNanos),
        isPartial,
        judged.history());
  }

  private static boolean hasReported(ShardLoop shard, String id) {
    return Stream.ofNullable(shard.lastVerdicts().of(id))
        .anyMatch(past -> past.verdict() == Verdict.ALIVE || past.evidence() == Evidence.REPORTED);
  }

  private @Nullable String profileOf(ClientSpec spec) {
    return spec.profile().isEmpty() ? null : spec.profile();
  }
}
