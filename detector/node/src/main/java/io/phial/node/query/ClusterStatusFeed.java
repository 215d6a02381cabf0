package io.phial.node.query;

import io.phial.Verdict;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.events.EventJournal;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * Serves client status without keeping state. Changes come from this node's journal, and current
 * verdicts from queries to all nodes.
 */
public final class ClusterStatusFeed implements StatusFeed {

  private final EventJournal journal;
  private final ClusterQueries queries;

  /** Creates the feed. */
  public ClusterStatusFeed(EventJournal journal, ClusterQueries queries) {
    this.journal = journal;
    this.queries = queries;
  }

  @Override
  public long position() {
    return journal.end();
  }

  @Override
  public Changes read(long from, int max) {
    EventJournal.Page page = journal.read(from, max);
    List<Status> changes = new ArrayList<>(page.items().size());
    for (EventJournal.Item item : page.items()) {
      VerdictEvent event = item.event();
      // A late event may be older than one about the same client that was delivered.
      if (event.kind() == VerdictEvent.Kind.CLIENT && !item.late()) {
        boolean isViaBroker = event.basis() != null && event.basis().isViaBroker();
        changes.add(new Status(event.id(), event.to(), event.phi(), event.reason(), isViaBroker));
      }
    }
    return new Changes(changes, page.next());
  }

  @Override
  public Future<Statuses> page(String after, int limit) {
    return present(new ClientsQuery(null, limit, after, false));
  }

  @Override
  public Future<Statuses> dead(String after, int limit) {
    return present(new ClientsQuery(Verdict.DEAD, limit, after, false));
  }

  private Future<Statuses> present(ClientsQuery query) {
    return queries
        .clients(query)
        .map(answer ->
            new Statuses(
                answer.clients().stream().map(ClusterStatusFeed::status).toList(),
                !answer.partial()));
  }

  private static Status status(ClientJson row) {
    return new Status(
        row.id(), row.verdict(), row.phi(), row.reason(), "broker".equals(row.protocol()));
  }
}
