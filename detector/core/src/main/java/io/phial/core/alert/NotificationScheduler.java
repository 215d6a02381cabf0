package io.phial.core.alert;

import io.phial.common.FairShares;
import io.phial.common.Nanos;
import io.phial.common.Xxh64;
import io.phial.core.alert.Alert.Basis;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the notifications of one receiver. It has no queue: each message is the difference
 * between the present alerts and what the receiver has accepted so far. So a failed request loses
 * nothing, and another node can continue from {@link #state}. Times are those of the {@link
 * AlertClock}. Not thread-safe.
 */
public final class NotificationScheduler {
  /** How long an update waits to be batched with further ones. */
  public static final long BATCH_MILLIS = 5_000;

  /** The least time between two chat messages, unless Phial has gone blind. */
  public static final long CHAT_GAP_MILLIS = 30_000;

  /**
   * Once a client is overdue, the rest of the promised time is for this pause, and for a last beat
   * that an overloaded node has read late.
   */
  private static final long OVERDUE_GAP_MILLIS =
      (BlindPeriods.ALERT_PROMISE_NANOS - BlindPeriods.ALERT_AFTER_NANOS) / 3 / Nanos.MILLI;

  /**
   * A working disk has a new alert after this time. If a receiver heard of it sooner, a crash could
   * lose it, and nobody would send its end. A message about blind time does not wait, because its
   * node may stall again.
   */
  private static final long SAVED_MILLIS = 500;

  private static final long REPEAT_MILLIS = 60_000;

  /** See {@link #continueBatch}. */
  private static final long BATCH_POLLS_MAX = REPEAT_MILLIS / 1_000;

  /**
   * An update waits this long at most for a receiver that is back, unless the receiver asks for
   * more.
   */
  private static final long BACKOFF_MILLIS_MAX = 15_000;

  private static final int FAILURES_OF_A_PROBLEM = 5;
  private static final int MIRRORED_PER_REQUEST_MAX = 200;

  /** The rest of a mass failure waits until it has stopped growing, but not for ever. */
  private static final long BURST_QUIET_MILLIS = 30_000;

  private static final long BURST_MILLIS_MAX = 300_000;

  /** A receiver that answers again may mean that a partition is over. The nodes need this long. */
  private static final long REJOIN_MILLIS = 30_000;

  /** How a receiver wants to be told. */
  public enum Style {
    /** People read it: few messages, each with all the news. */
    CHAT,
    /** It keeps a list of the open alerts, and needs them all again every minute. */
    MIRROR,
    /**
     * It keeps such a list, and takes one alert at a time. It gets no repeats, because they would
     * reopen an incident that a person has resolved.
     */
    PAGER
  }

  /** What a message says about an alert. The most urgent comes first. */
  public enum Update {
    /** It is open, and the receiver does not know, knows of fewer clients, or knows a warning. */
    OPENED,
    /** It opened and closed before the receiver heard of it. */
    MISSED,
    /** The receiver knows it as open, and it has closed. */
    CLOSED,
    /**
     * The receiver knew it as open, and it is muted now. A chat does not hear this. As a state, it
     * means that the receiver must hear of the alert again.
     */
    MUTED,
    /** The receiver knows it as critical, and it is only a warning now. */
    EASED,
    /** It is still open. */
    REPEATED
  }

  /**
   * One item of a message.
   *
   * @param isRegraded whether the receiver takes the alert for open with the other severity
   */
  public record Notification(Update news, Alert alert, boolean isRegraded) {
    /** Creates a notification about an alert whose severity has not changed. */
    public Notification(Update news, Alert alert) {
      this(news, alert, false);
    }
  }

  /**
   * The last update that the receiver accepted about an alert, and its count and severity then.
   * {@link Update#MISSED} means that it has accepted none yet.
   *
   * @param labels see {@link NotificationScheduler#pinLabels}; null if there are none
   */
  public record Delivered(
      Update news,
      int count,
      long atMillis,
      boolean isWarning,
      @Nullable Map<String, String> labels) {
    /** Creates one without labels. */
    public Delivered(Update news, int count, long atMillis, boolean isWarning) {
      this(news, count, atMillis, isWarning, null);
    }

    /** Returns whether the receiver takes the alert for open. */
    public boolean isOpen() {
      return news == Update.OPENED || news == Update.REPEATED;
    }

    /** Returns whether the receiver has heard of the alert, but not of its end. */
    public boolean awaitsEnd() {
      return isOpen() || news == Update.MUTED;
    }
  }

  /**
   * What must survive a change of the sending node.
   *
   * @param told by the hash of an episode
   * @param notBeforeMillis the end of the pause after a failure
   * @param acceptedAtMillis when a chat last accepted a message
   */
  public record State(Map<Long, Delivered> told, long notBeforeMillis, long acceptedAtMillis) {
    /** The state of a new receiver. */
    public static final State EMPTY = new State(Map.of(), 0, 0);
  }

  private record Burst(int size, long grewMillis) {
    Burst then(Burst next) {
      return next.size > size ? next : new Burst(next.size, grewMillis);
    }
  }

  private final Style style;

  /** Whether the receiver keeps its own list of the open alerts. */
  private final boolean isMirror;

  private final boolean areTenantsApart;
  private final long remindMillis;
  private final Map<Long, Delivered> told;
  private final Map<Long, Map<String, String>> labels = new HashMap<>();
  private final Refusals refusals = new Refusals();

  /** The open alerts that an Alertmanager has accepted since the current round of repeats began. */
  private final Set<Long> repeated = new HashSet<>();

  /** Since when an alert has stood for fewer clients than the receiver knows of. */
  private final Map<Long, Long> shrunkAtMillis = new HashMap<>();

  /** The members in the last message about blind time. The next sending node tells them again. */
  private final Map<Long, List<Alert.Member>> toldOverdue = new HashMap<>();

  /** By cause, the mass failures with deaths that the chat has not heard of. */
  private final Map<String, Burst> bursts = new HashMap<>();

  private Set<String> doubted = Set.of();
  private Set<String> recovered = Set.of();
  private long roundMillis;
  private long notBeforeMillis;
  private long acceptedAtMillis;
  private boolean isAtWork;
  private boolean isCutOff;
  private boolean isCatchingUp;
  private boolean hasFailed;
  private boolean awaitsDisk;
  private long holdUntilMillis;
  private long pendingSinceMillis = -1;
  private int batchPolls;
  private int failures;
  private @Nullable List<Notification> sending;

  /**
   * Continues from a saved state.
   *
   * @param remindMillis how often a chat is reminded of open alerts; 0 for never
   * @param areTenantsApart true if the deaths on a machine delay only those of the same tenant
   */
  public NotificationScheduler(
      Style style, long remindMillis, boolean areTenantsApart, State state) {
    this.areTenantsApart = areTenantsApart;
    this.style = style;
    isMirror = style != Style.CHAT;
    this.remindMillis = remindMillis;
    told = new HashMap<>(state.told());
    told.forEach((episode, last) -> labels.computeIfAbsent(episode, _ -> last.labels));
    notBeforeMillis = state.notBeforeMillis();
    acceptedAtMillis = state.acceptedAtMillis();
  }

  /**
   * Returns the message to send now, or an empty list. No further message follows until {@link
   * #onAccepted}, {@link #onRefused} or {@link #onFailed}. Call about once a second.
   *
   * @param alerts all open and closed alerts that concern the receiver
   */
  public List<Notification> poll(List<Alert> alerts, Predicate<Alert> isMuted, long nowMillis) {
    if (sending != null) {
      return List.of();
    }
    if (Math.abs(nowMillis - roundMillis) >= REPEAT_MILLIS) {
      roundMillis = nowMillis;
      repeated.clear();
    }
    boolean hasPolled = isAtWork;
    isAtWork = true;
    List<Notification> all = pending(alerts, isMuted, nowMillis);
    // The others may have told the receiver that the subject has failed again since. So a
    // cut-off node tells of a failure, but not of its end.
    all.replaceAll(it ->
        isCutOff && it.news == Update.MISSED && it.alert.kind().isAboutClients()
            ? new Notification(Update.OPENED, it.alert.with(0, it.alert.members()))
            : it);
    all.removeIf(notification ->
        isCutOff && !notification.alert().isOpen() && !notification.alert().isSelfReport());
    // The others may have closed such an alert, and a repeat would open it again.
    all.removeIf(
        it -> isCutOff && it.news == Update.REPEATED && recovered.contains(it.alert.key()));
    all.removeIf(it -> !it.alert.isOpen() && doubted.contains(it.alert.key()));
    List<Notification> pending = withoutStale(all, nowMillis);
    if (!refusals.isEmpty()) {
      refusals.retain(pending.stream().filter(it -> isDue(it, nowMillis)).toList());
    }
    boolean isProbe = hasFailed && pending.size() < all.size() && !pending.isEmpty();
    Predicate<Notification> waits =
        isMirror ? notification -> false : restOfBurst(pending, nowMillis);
    if (!isProbe && pending.stream().noneMatch(n -> isDue(n, nowMillis) && !waits.test(n))) {
      pendingSinceMillis = -1;
      batchPolls = 0;
      failures = 0;
      return List.of();
    }
    if (notBeforeMillis > nowMillis + BlindPeriods.ALERT_PROMISE_NANOS / Nanos.MILLI) {
      // A receiver that asks for a long wait hears nothing for as long as one that keeps failing.
      failures = Math.max(failures, FAILURES_OF_A_PROBLEM);
    }
    if (pendingSinceMillis < 0 || pendingSinceMillis > nowMillis) {
      pendingSinceMillis = hasPolled && !isCutOff ? nowMillis : oldestMillis(pending, nowMillis);
    }
    // An alert about blind time is promised within a minute, and there are only a few causes.
    boolean isUrgent =
        pending.stream()
            .filter(n -> !refusals.has(n))
            .anyMatch(n -> n.news() == Update.OPENED && n.alert().kind() == Alert.Kind.BLIND);
    boolean isBatching = nowMillis < pendingSinceMillis + BATCH_MILLIS;
    batchPolls += isBatching ? 1 : 0;
    boolean isTime =
        (!isBatching || batchPolls > BATCH_POLLS_MAX)
            && Math.abs(nowMillis - acceptedAtMillis) >= CHAT_GAP_MILLIS;
    if (nowMillis < notBeforeMillis) {
      return List.of();
    } else if (!(isUrgent || isTime)) {
      return retry(pending, nowMillis);
    }
    Predicate<Notification> isUnsaved =
        it -> !isUrgent && Math.abs(nowMillis - it.alert.openedAtMillis()) < SAVED_MILLIS;
    // The whole message waits one step. Left out, a new alert would reach a chat 30 s later.
    awaitsDisk = !awaitsDisk && pending.stream().anyMatch(isUnsaved);
    if (awaitsDisk) {
      return List.of();
    }
    // One reminder covers all open alerts, so that they do not each get their own.
    boolean isReminder =
        !isMirror
            && pending.stream()
                .anyMatch(
                    n -> n.news() == Update.REPEATED && isDue(n, nowMillis) && !refusals.has(n));
    List<Notification> due =
        pending.stream()
            .filter(isUnsaved.negate())
            .filter(notification -> !refusals.has(notification))
            .filter(notification -> isReminder || isProbe || isDue(notification, nowMillis))
            .sorted(Comparator.comparing(Notification::news))
            .toList();
    if (due.isEmpty()) {
      return retry(pending, nowMillis);
    }
    sending =
        switch (style) {
          case CHAT -> due;
          case MIRROR -> firstOfEachTenant(due);
          case PAGER ->
              List.of(
                  Collections.min(
                      due,
                      Comparator.comparing(Notification::news)
                          .thenComparing(it -> it.alert.isWarning())));
        };
    batchPolls = 0;
    return sending;
  }

  /** What was refused goes out between the other messages, so that neither holds up the other. */
  private List<Notification> retry(List<Notification> pending, long nowMillis) {
    List<Notification> part = refusals.next(pending);
    if (part.isEmpty() || Math.abs(nowMillis - acceptedAtMillis) < BATCH_MILLIS) {
      return List.of();
    }
    sending = part;
    return part;
  }

  /** Returns whether the message of the last {@link #poll} must be short: it was refused before. */
  public boolean isShort() {
    return sending != null && refusals.has(sending.getFirst());
  }

  /**
   * Fixes the labels of each alert that has none yet. Call after {@link #poll}. They are part of
   * the {@link #state}, because a receiver would take other labels for another alert.
   */
  public void pinLabels(List<Alert> alerts, Function<Alert, Map<String, String>> present) {
    alerts.forEach(
        alert -> labels.computeIfAbsent(episode(alert), _ -> new TreeMap<>(present.apply(alert))));
  }

  /** Returns the labels that {@link #pinLabels} has fixed, or none. */
  public Map<String, String> labelsOf(Alert alert) {
    return labels.getOrDefault(episode(alert), Map.of());
  }

  /**
   * Counts the wait of the scheduler that this one replaces. Two evaluating nodes may replace their
   * schedulers every second, and then no batch would ever be complete.
   */
  public void continueBatch(NotificationScheduler replaced) {
    batchPolls = replaced.batchPolls;
  }

  /** No tenant waits for the requests that another's thousands of alerts need. */
  private static List<Notification> firstOfEachTenant(List<Notification> due) {
    List<Notification> lastFirst = new ArrayList<>(due);
    Collections.reverse(lastFirst);
    List<Notification> kept =
        new ArrayList<>(
            FairShares.keep(
                lastFirst, it -> ClientIds.tenant(it.alert.subject()), MIRRORED_PER_REQUEST_MAX));
    Collections.reverse(kept);
    return kept;
  }

  /**
   * An update does not wait again if it has waited at the last sending node, or for the
   * confirmation of a majority that is gone again. A majority that comes and goes would hold it
   * back for ever.
   */
  private static long oldestMillis(List<Notification> pending, long nowMillis) {
    return pending.stream()
        .filter(notification -> notification.news() == Update.OPENED)
        .mapToLong(notification -> notification.alert().openedAtMillis())
        .reduce(nowMillis, Math::min);
  }

  /**
   * Leaves out what a cut-off node could not send. The receiver's next answer may mean that the
   * network is back, and then the other nodes know better. So the node first reports only on
   * itself, and sends the rest if it is still cut off a while later.
   */
  private List<Notification> withoutStale(List<Notification> pending, long nowMillis) {
    // A cut-off node has such a report within a minute.
    boolean canProbe =
        pending.stream().anyMatch(notification -> notification.alert().isSelfReport());
    boolean isHeld = isCutOff && ((hasFailed && canProbe) || nowMillis < holdUntilMillis);
    if (!isHeld && !isCatchingUp) {
      return pending;
    }
    return pending.stream().filter(notification -> notification.alert().isSelfReport()).toList();
  }

  /** Sets whether this node's facts may be outdated. It then reports only on itself. */
  public void catchingUp(boolean value) {
    isCatchingUp = value;
  }

  /** Sets the keys whose subjects may have failed again. Their earlier ends wait meanwhile. */
  public void doubt(Set<String> keys) {
    doubted = keys;
  }

  /** Sets the keys of the open alerts that only wait to close. A cut-off node repeats none. */
  public void recovered(Set<String> keys) {
    recovered = keys;
  }

  /** Sets whether this node reaches no majority, so that the others may have later news. */
  public void cutOff(boolean value) {
    isCutOff = value;
  }

  /**
   * Returns which deaths wait because a recent message told of many in their group or on their
   * machine. The deadlines of slow clients are spread over their interval.
   */
  private Predicate<Notification> restOfBurst(List<Notification> pending, long nowMillis) {
    record Heard(String cause, long atMillis) {}
    Map<Heard, Integer> heard = new HashMap<>();
    Map<String, Integer> unheard = new HashMap<>();
    for (Notification notification : pending) {
      Delivered before = told.get(episode(notification.alert()));
      for (String cause : causes(notification.alert())) {
        if (Objects.requireNonNull(before).news() == Update.OPENED
            && Math.abs(nowMillis - before.atMillis()) < BURST_MILLIS_MAX) {
          heard.merge(new Heard(cause, before.atMillis()), before.count(), Integer::sum);
        }
        if (notification.news() == Update.OPENED) {
          unheard.merge(cause, notification.alert().count(), Integer::sum);
        }
      }
    }
    heard.values().removeIf(count -> count < AlertTable.GROUPED_MIN);
    unheard
        .keySet()
        .retainAll(heard.keySet().stream().map(Heard::cause).collect(Collectors.toSet()));
    bursts.keySet().retainAll(unheard.keySet());
    unheard.forEach((cause, size) -> bursts.merge(cause, new Burst(size, nowMillis), Burst::then));
    return notification ->
        notification.news() == Update.OPENED
            && causes(notification.alert()).stream()
                .map(bursts::get)
                .anyMatch(burst ->
                    burst != null && Math.abs(nowMillis - burst.grewMillis) < BURST_QUIET_MILLIS);
  }

  /** Returns what the clients of an alert may have failed together with. */
  private List<String> causes(Alert alert) {
    if (!alert.kind().isAboutClients()) {
      return List.of();
    }
    String tenant = areTenantsApart ? AlertGrouping.prefixOf(alert.subject()) : "";
    String group = tenant + "group:" + alert.group();
    return alert.machine().isEmpty()
        ? List.of(group)
        : List.of(group, tenant + "machine:" + alert.machine());
  }

  private List<Notification> pending(List<Alert> alerts, Predicate<Alert> isMuted, long nowMillis) {
    told.keySet()
        .retainAll(alerts.stream().map(NotificationScheduler::episode).collect(Collectors.toSet()));
    labels.keySet().retainAll(told.keySet());
    shrunkAtMillis.keySet().retainAll(told.keySet());
    toldOverdue.keySet().retainAll(told.keySet());
    Map<String, Alert> latest = new LinkedHashMap<>();
    alerts.forEach(
        alert -> latest.merge(alert.key(), alert, (one, other) -> later(one, other, nowMillis)));
    List<Notification> pending = new ArrayList<>();
    for (Alert alert : latest.values()) {
      Update news = news(alert, isMuted.test(alert), nowMillis);
      if (news != null) {
        Delivered before = Objects.requireNonNull(told.get(episode(alert)));
        pending.add(
            new Notification(
                news, alert, before.awaitsEnd() && before.isWarning != alert.isWarning()));
      }
    }
    return pending;
  }

  /**
   * A subject is mentioned once, with its later episode. An open one is always news: the node that
   * sent before this one may have called the earlier one resolved.
   */
  private Alert later(Alert one, Alert other, long nowMillis) {
    boolean isOneLater =
        one.isOpen() || (!other.isOpen() && one.openedAtMillis() > other.openedAtMillis());
    Alert earlier = isOneLater ? other : one;
    Alert later = isOneLater ? one : other;
    if (!isSettled(earlier)) {
      Delivered before = told.get(episode(earlier));
      if (before != null && before.awaitsEnd()) {
        // The receiver knows no episodes, so the later one continues the alert that it has.
        labels.computeIfAbsent(episode(later), _ -> labels.get(episode(earlier)));
      }
      if (!later.isOpen()) {
        told.computeIfAbsent(episode(later), none -> before);
      } else if (before != null && before.awaitsEnd()) {
        // Even if the later episode is never told, the receiver must hear of the end.
        told.putIfAbsent(episode(later), new Delivered(Update.MUTED, 0, 0, before.isWarning));
      }
      remember(Update.CLOSED, earlier, nowMillis);
    }
    return later;
  }

  private @Nullable Update news(Alert alert, boolean isMuted, long nowMillis) {
    Delivered before =
        told.computeIfAbsent(episode(alert), none -> new Delivered(Update.MISSED, 0, 0, false));
    if (isSettled(alert)) {
      return null;
    } else if (before.news() == Update.MISSED && (isMuted || alert.basis() == Basis.UNCONFIRMED)) {
      if (!alert.isOpen() && isMirror && !isMuted) {
        // A cut-off node may have sent it just before a crash. An Alertmanager ignores an unknown
        // end.
        return Update.CLOSED;
      } else if (!alert.isOpen()) {
        remember(Update.CLOSED, alert, nowMillis);
      }
      return null;
    } else if (before.news() == Update.MISSED) {
      return alert.isOpen() ? Update.OPENED : Update.MISSED;
    } else if (!alert.isOpen()) {
      return Update.CLOSED;
    } else if (before.news() == Update.MUTED || before.news() == Update.CLOSED) {
      // An alert that one node has closed may still be open at another.
      return isMuted || alert.basis() == Basis.UNCONFIRMED ? null : Update.OPENED;
    } else if (isMuted) {
      if (isMirror) {
        return Update.MUTED;
      }
      remember(Update.MUTED, alert, nowMillis);
      return null;
    } else if (before.isWarning != alert.isWarning()) {
      Update news = alert.isWarning() ? Update.EASED : Update.OPENED;
      return alert.basis() == Basis.UNCONFIRMED ? null : news;
    } else if (hasShrunk(alert, before, nowMillis)) {
      // Otherwise a few clients that stay dead would hide the next failure of all others.
      remember(before.news(), alert, before.atMillis());
      return Update.REPEATED;
    }
    boolean hasGrown =
        alert.kind() == Alert.Kind.BLIND
            ? hasFurtherOverdue(alert, before)
                && Math.abs(nowMillis - before.atMillis()) >= OVERDUE_GAP_MILLIS
            : !isMirror && alert.count() > before.count();
    return hasGrown ? Update.OPENED : Update.REPEATED;
  }

  /** The count covers all tenants, so it is news only where the list of names is full. */
  private boolean hasFurtherOverdue(Alert alert, Delivered before) {
    return alert.basis() != Basis.UNCONFIRMED
        && (!toldOverdue.getOrDefault(episode(alert), List.of()).containsAll(alert.members())
            || (alert.members().size() == ProlongedBlindness.NAMED_MAX
                && alert.count() > before.count()));
  }

  private boolean hasShrunk(Alert alert, Delivered before, long nowMillis) {
    if (alert.count() >= before.count()) {
      shrunkAtMillis.remove(episode(alert));
      return false;
    }
    long sinceMillis = shrunkAtMillis.computeIfAbsent(episode(alert), first -> nowMillis);
    return nowMillis - sinceMillis >= BURST_MILLIS_MAX;
  }

  private boolean isDue(Notification notification, long nowMillis) {
    if (notification.news() != Update.REPEATED) {
      return true;
    }
    long episode = episode(notification.alert());
    return isMirror
        ? style == Style.MIRROR && !repeated.contains(episode)
        : remindMillis > 0
            && nowMillis - Objects.requireNonNull(told.get(episode)).atMillis() >= remindMillis;
  }

  /** Records that the receiver accepted the last message. */
  public void onAccepted(long nowMillis) {
    refusals.onAccepted(sending == null ? List.of() : sending);
    for (Notification notification : sending == null ? List.<Notification>of() : sending) {
      if (isMirror) {
        repeated.add(episode(notification.alert()));
      }
      if (notification.alert().kind() == Alert.Kind.BLIND) {
        toldOverdue.put(episode(notification.alert()), notification.alert().members());
      }
      // An Alertmanager's repeats leave the state as it is, so that nobody has to store it again.
      // But those of a cut-off node may reopen what the others have closed.
      if (!isMirror || isCutOff || notification.news() != Update.REPEATED) {
        remember(
            notification.alert().isOpen() ? notification.news() : Update.CLOSED,
            notification.alert(),
            nowMillis);
      }
    }
    if (!isMirror) {
      acceptedAtMillis = nowMillis;
      pendingSinceMillis = -1;
    }
    if (hasFailed) {
      holdUntilMillis = nowMillis + REJOIN_MILLIS;
    }
    hasFailed = false;
    sending = null;
    failures = 0;
  }

  /**
   * Records that the last message failed.
   *
   * @param retryAfterMillis how long the receiver asked to wait, or 0; at most an hour
   */
  public void onFailed(long retryAfterMillis, long nowMillis) {
    backOff(retryAfterMillis, nowMillis);
    if (!hasFailed) {
      holdUntilMillis = nowMillis + BlindPeriods.ALERT_PROMISE_NANOS / Nanos.MILLI;
    }
    hasFailed = true;
    sending = null;
    // An Alertmanager forgets its alerts when it restarts.
    repeated.clear();
  }

  /** Records that the receiver will never take the last message as it is. See {@link Refusals}. */
  public void onRefused(long retryAfterMillis, long nowMillis) {
    backOff(retryAfterMillis, nowMillis);
    refusals.onRefused(sending == null ? List.of() : sending);
    sending = null;
  }

  private void backOff(long retryAfterMillis, long nowMillis) {
    long backoffMillis = Math.min(BACKOFF_MILLIS_MAX, 2_000L << Math.min(failures, 10));
    notBeforeMillis = nowMillis + Math.max(backoffMillis, retryAfterMillis);
    failures++;
  }

  /** Returns whether an update that the receiver has refused is still waiting. */
  public boolean hasRefused() {
    return !refusals.isEmpty();
  }

  /** Returns whether an update is waiting that the receiver keeps refusing. */
  public boolean isFailing() {
    return failures >= FAILURES_OF_A_PROBLEM || refusals.hasReached(FAILURES_OF_A_PROBLEM);
  }

  /** Returns whether {@link #poll} has seen this alert, on this node or an earlier one. */
  public boolean knows(Alert alert) {
    return told.containsKey(episode(alert));
  }

  /** Returns whether the receiver needs to hear no more about this closed alert. */
  public boolean isSettled(Alert alert) {
    Delivered before = told.get(episode(alert));
    return !alert.isOpen() && before != null && before.news() == Update.CLOSED;
  }

  /**
   * Returns a copy of what the receiver has accepted. It may also have heard of a doubtful alert
   * that is being sent. If this node fails now, the next one must not drop that in silence.
   */
  public State state() {
    Map<Long, Delivered> heard = new HashMap<>(told);
    for (Notification notification :
        sending == null || hasFailed ? List.<Notification>of() : sending) {
      if (notification.news == Update.OPENED && notification.alert.basis() != Basis.CONFIRMED) {
        heard.put(
            episode(notification.alert),
            new Delivered(Update.MUTED, 0, 0, notification.alert.isWarning()));
      }
    }
    heard.replaceAll((episode, it) ->
        new Delivered(it.news, it.count, it.atMillis, it.isWarning, labels.get(episode)));
    return new State(Map.copyOf(heard), notBeforeMillis, acceptedAtMillis);
  }

  private void remember(Update news, Alert alert, long atMillis) {
    Update state = news == Update.EASED ? Update.OPENED : news;
    told.put(episode(alert), new Delivered(state, alert.count(), atMillis, alert.isWarning()));
  }

  /** Returns the key of an alert in {@link State#told}. */
  public static long episode(Alert alert) {
    return Xxh64.hash(alert.key(), alert.openedAtMillis());
  }
}
