package io.phial.core.alert;

import io.phial.core.FairShares;
import io.phial.core.Quota;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.Findings.Explanation;
import io.phial.core.alert.Findings.State;
import io.phial.core.wire.ClientIds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes alerts from the present state of the cluster. Not thread-safe.
 *
 * <p>An alert remembers its failing clients until it sees each of them well, so the end of their
 * retention closes nothing. New alerts stay hidden while further failures arrive. Clients that fail
 * together thus open together, and those of one group fold into one alert.
 */
public final class AlertTable {
  /** This many clients of one group that fail together get one alert. */
  static final int FOLD_MIN = 10;

  /** New alerts open after this time without a further one, or after the longest wait. */
  static final long QUIET_MILLIS = 3_000;

  static final long GATHER_MILLIS_MAX = 15_000;

  /** A fold takes single clients only this soon after its last. Later ones are another failure. */
  private static final long JOIN_MILLIS_MAX = 60_000;

  /** An alert ends if none of its clients has been listed for this long. */
  static final long UNLISTED_MILLIS_MAX = 7 * 86_400_000L;

  static final long CLOSED_MILLIS_MAX = 86_400_000;
  static final int CLOSED_MAX = 250;

  /** Further failures of a tenant fold into one alert. */
  static final int PER_TENANT_MAX = 50;

  /** Above this, a tenant gets only one more alert and its overflow. */
  static final int OPEN_MAX = 250;

  /** Above this, the failures of further tenants fold into one alert. */
  static final int OPEN_WITH_RESERVE_MAX = 400;

  private static final int WATCHED_PER_TENANT_MAX = 1_000;
  private static final int WATCHED_MAX = 4_000;
  static final int EXAMPLES_MAX = 3;
  private static final String NODE = "node:";

  /**
   * A group below its minimum, a dark machine, or a problem of Phial. Their sources bound their
   * number.
   *
   * @param patienceMillis how long it must last before its alert opens
   */
  public record Condition(
      String key, Kind kind, String subject, int count, String reason, long patienceMillis) {
    /** Returns the condition of a lost node. Its alert stays until the node is seen well. */
    public static Condition lostNode(String id, String reason, long patienceMillis) {
      return new Condition(NODE + id, Kind.PHIAL, id, 0, reason, patienceMillis);
    }
  }

  /**
   * The present state of the cluster.
   *
   * @param wellNodes the nodes that are alive or have left in order
   * @param mayVanish whether nobody waits for a client once it is no longer listed, as in a group
   *     with a minimum
   * @param isPartial true if something that is wrong may be missing
   */
  public record Present(
      Findings clients,
      List<Condition> conditions,
      Set<String> wellNodes,
      Predicate<String> mayVanish,
      boolean isPartial) {}

  /**
   * An alert with all that another node needs to continue it. A time is 0 if it does not apply.
   *
   * @param alert its {@code openedAtMillis} is 0 while it is hidden
   * @param clients those that have not been seen well since they failed
   * @param dueAtMillis when a hidden alert may open
   * @param isRetired true if somebody gave up on what is no longer listed
   */
  public record Row(
      Alert alert,
      List<String> clients,
      long dueAtMillis,
      long steadyAtMillis,
      long unlistedAtMillis,
      boolean isRetired) {}

  private static final class Entry {
    final String key;
    final Kind kind;
    final String subject;
    final String share;
    final Set<String> clients = new LinkedHashSet<>();
    List<String> examples = List.of();
    Explanation why = new Explanation("");

    /** Null until the first client has joined. */
    @Nullable String machine;

    int count;
    long openedAtMillis;
    long dueAtMillis = Long.MAX_VALUE;
    long steadyAtMillis;
    long unlistedAtMillis;
    boolean isRetired;
    boolean mayFold;
    long joinedAtMillis;

    // These three are about the current step.
    boolean isFound;
    boolean hasNews;
    int unnamed;

    Entry(String key, Kind kind, String subject) {
      this.key = key;
      this.kind = kind;
      this.subject = subject;
      this.share = Tenants.shareOf(subject);
      machine = kind == Kind.MACHINE ? subject.substring(ClientIds.MACHINES.length()) : null;
    }

    Entry(Row row) {
      this(row.alert.key(), row.alert.kind(), row.alert.subject());
      clients.addAll(row.clients);
      examples = row.alert.examples();
      why = new Explanation(row.alert.reason(), row.alert.details(), row.alert.zone(), "");
      machine = row.alert.machine();
      count = row.alert.count();
      openedAtMillis = row.alert.openedAtMillis();
      joinedAtMillis = openedAtMillis;
      dueAtMillis = row.dueAtMillis;
      steadyAtMillis = row.steadyAtMillis;
      unlistedAtMillis = row.unlistedAtMillis;
      isRetired = row.isRetired;
    }

    boolean isHidden() {
      return openedAtMillis == 0;
    }

    /** A fold loses its machine for good, so that a silence for one machine hides no other. */
    Entry joinedFrom(@Nullable String other) {
      if (machine == null) {
        machine = other;
      } else if (kind == Kind.MANY && !machine.equals(other)) {
        machine = "";
      }
      return this;
    }

    Row row(long closedAtMillis) {
      String prefix =
          kind == Kind.CLIENT || kind == Kind.MACHINE ? Tenants.groupOf(subject) : subject;
      String group = kind == Kind.PHIAL ? "" : prefix.replaceFirst("/$", "");
      var alert =
          new Alert(
              key,
              kind,
              subject,
              group,
              count,
              examples,
              why.reason(),
              why.details(),
              why.zone(),
              machine == null ? "" : machine,
              openedAtMillis,
              closedAtMillis);
      List<String> own = closedAtMillis == 0 ? List.copyOf(clients) : List.of();
      return new Row(alert, own, dueAtMillis, steadyAtMillis, unlistedAtMillis, isRetired);
    }
  }

  private final long steadyMillis;
  private final boolean areTenantsApart;
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Quota alertsUsed = new Quota();
  private final Quota watchedUsed = new Quota();

  /** When each tenant last had a new failure, for those that had one a moment ago. */
  private final Map<String, Long> newsAtMillis = new HashMap<>();

  private List<Row> closed = new ArrayList<>();

  /**
   * Continues from saved rows.
   *
   * @param steadyMillis how long an alert's subject must be well before it closes
   * @param areTenantsApart true if a new alert waits only for further ones of its own tenant
   */
  public AlertTable(long steadyMillis, boolean areTenantsApart, List<Row> rows) {
    this.areTenantsApart = areTenantsApart;
    this.steadyMillis = steadyMillis;
    for (Row row : rows) {
      if (row.alert.isOpen()) {
        Entry entry = new Entry(row);
        entries.put(entry.key, entry);
        use(entry, 1);
      } else {
        closed.add(row);
      }
    }
  }

  /** Returns the hidden, open and closed alerts. */
  public List<Row> rows() {
    return Stream.concat(closed.stream(), entries.values().stream().map(e -> e.row(0))).toList();
  }

  /** Returns the open and the closed alerts. */
  public List<Alert> alerts() {
    return rows().stream().map(Row::alert).filter(alert -> alert.openedAtMillis() != 0).toList();
  }

  /** Returns the clients whose state the next step needs. */
  public Set<String> watched() {
    Set<String> ids = new HashSet<>();
    entries.values().forEach(entry -> ids.addAll(entry.clients));
    return ids;
  }

  /** Returns the watched clients whose explanations the next step needs. */
  public Set<String> toExplain() {
    Set<String> ids = new HashSet<>();
    entries.values().forEach(entry -> entry.clients.stream().limit(1).forEach(ids::add));
    return ids;
  }

  /**
   * Stops waiting for clients, and lets alerts close as soon as nothing of them is listed as wrong.
   */
  public void retire(Collection<String> keys, String client, long nowMillis) {
    for (Entry entry : entries.values()) {
      if (keys.contains(entry.key) && !entry.isHidden()) {
        entry.isRetired = true;
        if (entry.key.startsWith(NODE)) {
          // Gossip lists a dead node for a day. The hidden entry keeps its alert from reopening.
          closed.add(entry.row(nowMillis));
          entry.openedAtMillis = 0;
        }
      }
      if (entry.clients.remove(client)) {
        watchedUsed.add(entry.share, -1);
      }
    }
  }

  /** Drops the closed alerts that nobody needs to hear about any more. */
  public void dropClosed(Predicate<Alert> isSettled, long nowMillis) {
    closed.removeIf(
        row ->
            isSettled.test(row.alert)
                || nowMillis - row.alert.closedAtMillis() > CLOSED_MILLIS_MAX);
  }

  /** Applies the present state, as found for {@link #watched}. Call about once a second. */
  public void step(Present present, long nowMillis) {
    for (Entry entry : entries.values()) {
      follow(entry, present);
    }
    admit(present.clients.failing(), nowMillis);
    for (Condition condition : present.conditions) {
      Entry entry = entry(condition.key, condition.kind, condition.subject);
      entry.isFound = true;
      entry.count = condition.count;
      entry.why = new Explanation(condition.reason);
      if (entry.isHidden()) {
        entry.dueAtMillis = Math.min(entry.dueAtMillis, nowMillis + condition.patienceMillis);
      }
    }
    for (Entry entry : List.copyOf(entries.values())) {
      describe(entry, present.clients.explanations());
      if (!entry.isHidden()) {
        closeIfSteady(entry, present, nowMillis);
      } else if (entry.kind.isAboutClients()) {
        // Even if they are back by now, they have failed.
        entry.dueAtMillis = Math.min(entry.dueAtMillis, nowMillis);
      } else if (!entry.isFound) {
        remove(entry);
      }
    }
    openTogether(nowMillis);
    closed =
        new ArrayList<>(
            FairShares.keep(closed, row -> Tenants.shareOf(row.alert.subject()), CLOSED_MAX));
  }

  /** Lets go of the clients that are well, or that nobody waits for. */
  private void follow(Entry entry, Present present) {
    entry.isFound = false;
    entry.unnamed = 0;
    for (var ids = entry.clients.iterator(); ids.hasNext(); ) {
      String id = ids.next();
      State state = present.clients.watched().get(id);
      boolean isOver =
          state == null ? entry.isRetired || present.mayVanish.test(id) : state == State.WELL;
      if (isOver && !present.isPartial) {
        ids.remove();
        watchedUsed.add(entry.share, -1);
      } else {
        entry.isFound |= state != null;
      }
    }
  }

  /** Gives each newly failing client an alert of its own or a place in a fold. */
  private void admit(List<Tally.Count> failing, long nowMillis) {
    Set<String> known = watched();
    Map<String, Integer> together = new HashMap<>();
    List<Entry> foldable =
        entries.values().stream().filter(e -> e.mayFold && e.isHidden()).toList();
    foldable.forEach(entry -> together.merge(Tenants.groupOf(entry.subject), 1, Integer::sum));
    for (Tally.Count count : failing) {
      int size = count.isGroup() ? count.ids().size() + count.unnamed() : 0;
      together.merge(count.subject(), count.hasFailedStart() ? FOLD_MIN : size, Integer::sum);
    }
    for (Entry single : foldable) {
      String group = Tenants.groupOf(single.subject);
      if (together.getOrDefault(group, 0) >= FOLD_MIN) {
        remove(single);
        watch(place(Kind.MANY, group).joinedFrom(single.machine), single.subject, nowMillis);
      }
    }
    for (Tally.Count count : failing) {
      String group = count.subject();
      Entry fold = entries.get(key(Kind.MANY, group));
      boolean folds =
          count.isGroup()
              && (together.getOrDefault(group, 0) >= FOLD_MIN
                  || (fold != null && nowMillis - fold.joinedAtMillis < JOIN_MILLIS_MAX));
      for (String id : count.ids()) {
        if (known.add(id)) {
          // A client that fails again before its alert has closed stays with that alert.
          boolean isSingle = !folds || entries.containsKey(key(Kind.CLIENT, id));
          Entry entry = isSingle ? place(Kind.CLIENT, id) : place(Kind.MANY, group);
          entry.mayFold = entry.kind == Kind.CLIENT && count.isGroup();
          watch(entry.joinedFrom(count.machine()), id, nowMillis);
        }
      }
      // Without a fold, a later tally names them.
      if (folds && count.unnamed() > 0) {
        place(Kind.MANY, group).joinedFrom(count.machine()).unnamed += count.unnamed();
      }
    }
  }

  /** Returns the alert of a subject, or the overflow if its tenant has no room for another. */
  private Entry place(Kind kind, String subject) {
    long own = alertsUsed.of(Tenants.shareOf(subject));
    boolean isFull = alertsUsed.total() >= (own == 0 ? OPEN_WITH_RESERVE_MAX : OPEN_MAX);
    if (entries.containsKey(key(kind, subject)) || (own < PER_TENANT_MAX && !isFull)) {
      return entry(key(kind, subject), kind, subject);
    }
    String rest = own == 0 ? "" : Tenants.shareOf(subject);
    return entry(key(Kind.MANY, rest), Kind.MANY, rest);
  }

  private void watch(Entry entry, String id, long nowMillis) {
    entry.joinedAtMillis = nowMillis;
    entry.isFound = true;
    boolean hasRoom =
        watchedUsed.of(entry.share) < WATCHED_PER_TENANT_MAX && watchedUsed.total() < WATCHED_MAX;
    if (!hasRoom && entry.clients.size() >= EXAMPLES_MAX) {
      entry.unnamed++;
    } else if (entry.clients.add(id)) {
      watchedUsed.add(entry.share, 1);
      entry.hasNews |= entry.isHidden();
      // Whoever retired a fold did not mean this client.
      entry.isRetired &= entry.kind == Kind.CLIENT;
    }
  }

  private static void describe(Entry entry, Map<String, Explanation> explanations) {
    if (entry.clients.isEmpty() && entry.unnamed == 0) {
      return;
    }
    String first = entry.clients.stream().findFirst().orElse("");
    Explanation why = explanations.get(first);
    entry.count = entry.clients.size() + entry.unnamed;
    if (entry.kind == Kind.MANY) {
      entry.examples = entry.clients.stream().limit(EXAMPLES_MAX).toList();
      String example = why == null ? "" : "; " + first + ": " + why.reason();
      entry.why = new Explanation(foldReason(entry.count) + example);
    } else if (why != null) {
      // Receivers know an alert by its labels, so its zone and machine must not change.
      entry.machine = entry.isHidden() ? why.machine() : entry.machine;
      String zone = entry.isHidden() ? why.zone() : entry.why.zone();
      String details = why.details().isEmpty() ? entry.why.details() : why.details();
      entry.why = new Explanation(why.reason(), details, zone, "");
    } else if (entry.why.reason().isEmpty()) {
      entry.why = new Explanation("was DEAD for a moment");
    }
  }

  static String foldReason(int count) {
    return count + (count == 1 ? " client has failed" : " clients have failed");
  }

  private void closeIfSteady(Entry entry, Present present, long nowMillis) {
    boolean isFound = entry.isFound || entry.unnamed > 0;
    boolean isMissed =
        !entry.clients.isEmpty()
            || (entry.key.startsWith(NODE) && !present.wellNodes.contains(entry.subject));
    entry.unlistedAtMillis =
        since(entry.unlistedAtMillis, !isFound && isMissed, present, nowMillis);
    entry.steadyAtMillis = since(entry.steadyAtMillis, !isFound && !isMissed, present, nowMillis);
    boolean isSteady =
        entry.steadyAtMillis != 0
            && (entry.isRetired || nowMillis - entry.steadyAtMillis >= steadyMillis);
    boolean isGivenUp =
        entry.unlistedAtMillis != 0 && nowMillis - entry.unlistedAtMillis >= UNLISTED_MILLIS_MAX;
    if (!present.isPartial && (isSteady || isGivenUp)) {
      if (isGivenUp) {
        entry.why = new Explanation(Alert.GIVEN_UP, "", entry.why.zone(), "");
      }
      remove(entry);
      closed.add(entry.row(nowMillis));
    }
  }

  /** Returns since when something holds, or 0. A partial answer cannot begin such a time. */
  private static long since(long beforeMillis, boolean holds, Present present, long nowMillis) {
    if (!holds || (beforeMillis == 0 && present.isPartial)) {
      return 0;
    }
    return beforeMillis == 0 ? nowMillis : Math.min(beforeMillis, nowMillis);
  }

  private void openTogether(long nowMillis) {
    Map<String, List<Entry>> due = new HashMap<>();
    for (Entry entry : entries.values()) {
      String tenant = areTenantsApart ? ClientIds.tenant(entry.subject) : "";
      if (entry.hasNews) {
        newsAtMillis.put(tenant, nowMillis);
      }
      entry.hasNews = false;
      if (entry.isHidden() && !entry.isRetired && entry.dueAtMillis <= nowMillis) {
        due.computeIfAbsent(tenant, first -> new ArrayList<>()).add(entry);
      }
    }
    newsAtMillis.values().removeIf(atMillis -> Math.abs(nowMillis - atMillis) >= QUIET_MILLIS);
    due.forEach(
        (tenant, own) -> {
          if (!newsAtMillis.containsKey(tenant)
              || own.stream().anyMatch(e -> nowMillis - e.dueAtMillis >= GATHER_MILLIS_MAX)) {
            own.forEach(entry -> entry.openedAtMillis = nowMillis);
          }
        });
  }

  private Entry entry(String key, Kind kind, String subject) {
    Entry entry = entries.get(key);
    if (entry == null) {
      entry = new Entry(key, kind, subject);
      entries.put(key, entry);
      use(entry, 1);
      entry.hasNews = true;
    }
    return entry;
  }

  private void remove(Entry entry) {
    entries.remove(entry.key);
    use(entry, -1);
  }

  private void use(Entry entry, long sign) {
    if (entry.kind.isAboutClients()) {
      alertsUsed.add(entry.share, sign);
      watchedUsed.add(entry.share, sign * entry.clients.size());
    }
  }

  private static String key(Kind kind, String subject) {
    return (kind == Kind.CLIENT ? "client:" : "many:") + subject;
  }
}
