package io.phial.node.access.grpc;

import io.phial.node.events.StatusFeed;
import io.phial.node.events.StatusFeed.Present;
import io.phial.node.events.StatusFeed.Status;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What the health service says about whom: the empty name is this node, {@code client/<id>} a
 * client, {@code group/<prefix>} all clients whose ids begin so. A group serves while one of it is
 * alive. Thread-safe.
 */
final class HealthService {
  /** The names of clients begin so. */
  static final String CLIENT = "client/";

  /** The names of groups begin so. */
  static final String GROUP = "group/";

  /** Services in a list at most. */
  static final int LIST_MAX = 1000;

  private static final String SILENT = "a node does not answer";
  private static final char BEYOND_ASCII = '\u007f';

  private final StatusFeed feed;

  HealthService(StatusFeed feed) {
    this.feed = feed;
  }

  /**
   * What is known of a service.
   *
   * @param isSure false when it may be another one without a change that tells so: ask again
   */
  record Answer(ServingStatus serving, boolean isSure) {
    private static Future<Answer> sure(ServingStatus serving) {
      return Future.succeededFuture(new Answer(serving, true));
    }
  }

  /** Fails when only a node that did not answer can know. */
  Future<Answer> check(String service) {
    if (service.isEmpty()) {
      // No event tells when this node becomes ready, or ceases to be.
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
    return feed.page(before(prefix), 1)
        .compose(
            any -> begins(any, prefix) ? Answer.sure(ServingStatus.NOT_SERVING) : unknown(any));
  }

  private static boolean begins(Present page, String prefix) {
    return !page.statuses().isEmpty() && page.statuses().get(0).id().startsWith(prefix);
  }

  // Ids are ASCII: none is between this and the prefix.
  private static String before(String prefix) {
    int last = prefix.length() - 1;
    return prefix.substring(0, last) + (char) (prefix.charAt(last) - 1) + BEYOND_ASCII;
  }

  /** May the answer about a service be another one after this change? */
  static boolean concerns(String service, Status change) {
    return (service.startsWith(CLIENT) && change.id().equals(service.substring(CLIENT.length())))
        || (service.startsWith(GROUP) && change.id().startsWith(service.substring(GROUP.length())));
  }

  /**
   * Everything that has a name, but groups; one more than allowed when there are too many. Fails
   * when a node does not answer.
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
