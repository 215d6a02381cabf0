package io.phial.node.clients;

import io.phial.core.registry.Verdict;
import io.phial.node.api.ClientRow;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.HealthReport;
import io.phial.node.auth.Rights;
import io.phial.node.events.EventJournal;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves client status without keeping state. Changes come from this node's journal, and current
 * verdicts from queries to all nodes.
 */
final class ClusterStatusFeed implements StatusFeed {
  private static final int UNKNOWN_CLIENTS_MAX = 100;

  private final EventJournal journal;
  private final ClusterQueries queries;
  private final Rights rights;

  ClusterStatusFeed(EventJournal journal, ClusterQueries queries) {
    this(journal, queries, Rights.ALL);
  }

  private ClusterStatusFeed(EventJournal journal, ClusterQueries queries, Rights rights) {
    this.rights = rights;
    this.journal = journal;
    this.queries = queries;
  }

  @Override
  public StatusFeed within(List<String> prefixes) {
    return new ClusterStatusFeed(
        journal, queries, new Rights("", List.of(), prefixes, false, Long.MAX_VALUE));
  }

  @Override
  public long position() {
    return journal.end();
  }

  @Override
  public Changes read(long from, int max) {
    EventJournal.Page page = journal.read(from, max);
    long missed = page.missed();
    List<Status> changes = new ArrayList<>(page.items().size());
    for (EventJournal.Item item : page.items()) {
      VerdictEvent event = item.event();
      if (event == null) {
        missed += item.missed();
      } else if (event.kind() == VerdictEvent.Kind.CLIENT) {
        if (item.late()) {
          // A newer event about this client may already have been delivered.
          missed++;
        } else {
          changes.add(
              new Status(
                  event.id(), event.to(), event.atEpochMillis(), event.phi(), event.reason()));
        }
      }
    }
    return new Changes(missed, changes, page.next());
  }

  @Override
  public Subscription subscribe(Runnable wake) {
    return journal.subscribe(wake)::close;
  }

  @Override
  public Future<Present> page(String after, int limit) {
    return present(new ClientsQuery(null, limit, after, false));
  }

  @Override
  public Future<Present> alive(String prefix) {
    return present(new ClientsQuery(Verdict.ALIVE, 1, "", false, prefix))
        .compose(
            heard ->
                heard.statuses().isEmpty() && heard.isWhole()
                    ? presumedAlive(prefix)
                    : Future.succeededFuture(heard));
  }

  @Override
  public Future<Present> first(String prefix) {
    return present(new ClientsQuery(null, 1, "", false, prefix));
  }

  private Future<Present> presumedAlive(String prefix) {
    return present(new ClientsQuery(Verdict.UNKNOWN, UNKNOWN_CLIENTS_MAX, "", false, prefix))
        .map(
            page ->
                new Present(
                    page.statuses().stream().filter(one -> !one.neverAnswered()).limit(1).toList(),
                    page.isWhole()));
  }

  private Future<Present> present(ClientsQuery query) {
    return queries
        .clients(query.within(rights))
        .map(
            answer ->
                new Present(
                    answer.clients().stream().map(ClusterStatusFeed::status).toList(),
                    !answer.partial()));
  }

  @Override
  public Future<Present> one(String id) {
    if (!rights.mayRead(id)) {
      return Future.succeededFuture(new Present(List.of(), true));
    }
    return queries.find(id).map(found -> new Present(statuses(found.row()), found.isWhole()));
  }

  private static List<Status> statuses(@Nullable ClientRow row) {
    return row == null ? List.of() : List.of(status(row));
  }

  @Override
  public Future<Boolean> ready() {
    return queries.ready().map(HealthReport::isOk);
  }

  private static Status status(ClientRow row) {
    return new Status(row.id(), row.verdict(), 0, row.phi(), row.reason());
  }
}
