package io.phial.node.access.grpc;

import io.phial.core.wire.ClientIds;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.StatusFeed.Present;
import io.phial.node.events.StatusFeed.Status;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Maps gRPC service names to statuses. The empty name is this node, {@code client/<id>} is a
 * client, and {@code group/<prefix>} is all clients with that id prefix. A group is SERVING while
 * at least one member is alive. Thread-safe.
 */
final class HealthService {
  /** The service name prefix for clients. */
  static final String CLIENT = "client/";

  /** The service name prefix for groups. */
  static final String GROUP = "group/";

  /** The maximum number of services in a list. */
  static final int LIST_MAX = 1000;

  private static final String SILENT = "a node did not respond";

  private final StatusFeed feed;

  HealthService(StatusFeed feed) {
    this.feed = feed;
  }

  /**
   * The status of a service.
   *
   * @param isSure false if the status can change without an event, so the caller must poll
   */
  record Answer(ServingStatus serving, boolean isSure) {
    private static Future<Answer> sure(ServingStatus serving) {
      return Future.succeededFuture(new Answer(serving, true));
    }
  }

  /** Looks up a service. Fails if the result depends on a node that did not respond. */
  Future<Answer> check(String service) {
    if (service.isEmpty()) {
      // Readiness changes produce no event.
      return feed.ready()
          .map(
              ready ->
                  new Answer(ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING, false));
    }
    if (service.startsWith(CLIENT) && service.length() > CLIENT.length()) {
      return feed.one(service.substring(CLIENT.length())).compose(HealthService::client);
    }
    if (service.startsWith(GROUP) && service.length() > GROUP.length()) {
      return group(service.substring(GROUP.length()));
    }
    return Answer.sure(ServingStatus.SERVICE_UNKNOWN);
  }

  private static Future<Answer> client(Present found) {
    return found.statuses().isEmpty()
        ? unknown(found)
        : Future.succeededFuture(
            new Answer(ServingStatus.of(found.statuses().get(0)), found.isWhole()));
  }

  private static Future<Answer> unknown(Present found) {
    return found.isWhole()
        ? Answer.sure(ServingStatus.SERVICE_UNKNOWN)
        : Future.failedFuture(SILENT);
  }

  private Future<Answer> group(String prefix) {
    return feed.alive(prefix)
        .compose(
            alive -> {
              if (!alive.statuses().isEmpty()) {
                return Answer.sure(ServingStatus.SERVING);
              }
              return alive.isWhole() ? silentGroup(prefix) : Future.failedFuture(SILENT);
            });
  }

  private Future<Answer> silentGroup(String prefix) {
    return feed.first(prefix)
        .compose(
            any ->
                any.statuses().isEmpty() ? unknown(any) : Answer.sure(ServingStatus.NOT_SERVING));
  }

  /** Returns true if the change can affect the service's status. */
  static boolean concerns(String service, Status change) {
    return (service.startsWith(CLIENT) && change.id().equals(service.substring(CLIENT.length())))
        || (service.startsWith(GROUP)
            && ClientIds.hasPrefix(change.id(), service.substring(GROUP.length())));
  }

  /**
   * Lists all services except groups. Returns one entry over the limit if there are too many. Fails
   * if a node does not respond.
   */
  Future<Map<String, ServingStatus>> list() {
    return check("").compose(self -> feed.page("", LIST_MAX).compose(page -> list(self, page)));
  }

  private static Future<Map<String, ServingStatus>> list(Answer self, Present page) {
    if (!page.isWhole()) {
      return Future.failedFuture(SILENT);
    }
    Map<String, ServingStatus> all = new LinkedHashMap<>();
    all.put("", self.serving());
    page.statuses().forEach(status -> all.put(CLIENT + status.id(), ServingStatus.of(status)));
    return Future.succeededFuture(all);
  }
}
