package io.phial.node.clients;

import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientSnapshot;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Verdict;
import io.phial.node.api.ClientRow;
import io.phial.node.api.ClientsAnswer;
import io.phial.node.api.ClientsQuery;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lists the clients that this node judges. A shard first looks for the ids of the page, then makes
 * their rows, both a short stretch at a time: between two of them its loop reads beats and judges,
 * however many clients there are. So a page is no picture of one instant. Thread-safe.
 */
final class ClientPages {
  /** Rows looked at in one stretch; well below a millisecond once the code is compiled. */
  private static final int LOOKS = 2_048;

  /** Rows made in one stretch; one costs as much as ten looks or more. */
  private static final int ROWS = 128;

  /** Ids found beyond the page, in place of those that change before their rows are made. */
  private static final int SPARE = 256;

  private static final long PAUSE_MILLIS = 1;

  private final ClientShards clients;
  private final String selfId;

  ClientPages(ClientShards clients, String selfId) {
    this.clients = clients;
    this.selfId = selfId;
  }

  /** One page, sorted by id; fails when a shard has too much to do. */
  Future<ClientsAnswer> page(ClientsQuery query) {
    List<Search> searches = clients.all().stream().map(shard -> new Search(shard, query)).toList();
    return Future.all(searches.stream().map(search -> run(search.shard, search)).toList())
        .compose(found -> rows(query, searches));
  }

  private Future<ClientsAnswer> rows(ClientsQuery query, List<Search> searches) {
    List<String> ids =
        searches.stream()
            .flatMap(search -> search.page.stream())
            .sorted()
            .limit(roomOf(query))
            .toList();
    List<Rows> parts = clients.all().stream().map(shard -> new Rows(shard, query, ids)).toList();
    long total = searches.stream().mapToLong(search -> search.total).sum();
    return Future.all(parts.stream().map(part -> run(part.shard, part)).toList())
        .map(
            made ->
                new ClientsAnswer(
                    total,
                    false,
                    parts.stream()
                        .flatMap(part -> part.made.stream())
                        .sorted(Comparator.comparing(ClientRow::id))
                        .limit(query.limit())
                        .toList()));
  }

  private static int roomOf(ClientsQuery query) {
    return query.limit() == 0 ? 0 : query.limit() + SPARE;
  }

  /** Work on a shard's thread, a stretch at a time. */
  private interface Stretches {
    /** Does the next one; true when there are more. */
    boolean next(long nowNanos);
  }

  private static Future<Void> run(ClientShard shard, Stretches work) {
    Promise<Void> end = Promise.promise();
    if (!shard.offer((asked, now) -> step(asked, work, end, now))) {
      end.fail("shard overloaded");
    }
    return end.future();
  }

  private static void step(ClientShard shard, Stretches work, Promise<Void> end, long nowNanos) {
    try {
      if (work.next(nowNanos)) {
        shard.later(PAUSE_MILLIS, (asked, now) -> step(asked, work, end, now));
      } else {
        end.complete();
      }
    } catch (RuntimeException e) {
      end.fail(e);
    }
  }

  /** Finds the smallest ids after the last page, a bounded number, and counts all that match. */
  private static final class Search implements Stretches {
    private final ClientShard shard;
    private final ClientsQuery query;
    // A set: a client that moves to another row meanwhile is met twice.
    private final TreeSet<String> page = new TreeSet<>();
    private int bound = Integer.MAX_VALUE;
    private long total;

    Search(ClientShard shard, ClientsQuery query) {
      this.shard = shard;
      this.query = query;
    }

    @Override
    public boolean next(long nowNanos) {
      Shard rows = shard.shard();
      if (query.limit() == 0 && query.prefix().isEmpty()) {
        Verdict verdict = query.verdict();
        total = verdict == null ? rows.size() : rows.count(verdict);
        return false;
      }
      bound = rows.forEachRowBelow(bound, LOOKS, row -> look(rows, row));
      return bound > 0;
    }

    private void look(Shard rows, int row) {
      if (!query.matches(rows.verdict(row))) {
        return;
      }
      String id = rows.id(row);
      if (!id.startsWith(query.prefix())) {
        return;
      }
      total++;
      if (id.compareTo(query.after()) > 0) {
        page.add(id);
        if (page.size() > roomOf(query)) {
          page.pollLast();
        }
      }
    }
  }

  /** Makes the rows of a shard's ids; one that is gone or changed meanwhile is left out. */
  private final class Rows implements Stretches {
    private final ClientShard shard;
    private final ClientsQuery query;
    private final List<String> ids;
    private final List<ClientRow> made = new ArrayList<>();
    private int done;

    Rows(ClientShard shard, ClientsQuery query, List<String> all) {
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
          made.add(rowOf(shard, row, nowNanos).inList());
        }
      }
      return done < ids.size();
    }
  }

  /** One client with everything that is known here; on the shard's thread. */
  ClientRow rowOf(ClientShard shard, int row, long nowNanos) {
    ClientSnapshot client = shard.shard().snapshot(row, nowNanos);
    String id = client.spec().id();
    ConnectedClient connection = shard.connection(id);
    LatestPayloads.Word word = shard.words().of(id);
    String protocol = connection == null ? null : connection.protocol();
    if (protocol == null && word != null && !word.protocol().isEmpty()) {
      protocol = word.protocol();
    }
    boolean said = word != null && word.payload().length > 0;
    return ClientRow.of(client, selfId, Slots.slotOf(id))
        .with(
            protocol,
            profileOf(client.spec()),
            said ? PayloadText.of(word.payload()) : null,
            said ? Math.max(0, (nowNanos - word.atNanos()) / 1_000_000) : null);
  }

  private @Nullable String profileOf(ClientSpec spec) {
    int known = spec.profile() < clients.profiles().size() ? spec.profile() : 0;
    return known == 0 ? null : clients.profiles().of(known).name();
  }
}
