package io.phial.node.admin;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.health.ExpectedSet;
import io.phial.core.replication.Row;
import io.phial.core.spec.ClientSpec;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.admin.AdminWriter.RefusedException;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStore.Quorum;
import io.phial.node.replication.RowJsonParser;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The expectations. Each is a fact, whether it comes from the API or the settings, and so is each
 * ping secret. A new secret replaces the old one in a later generation, so no copy can bring that
 * back. The cost of a change does not depend on their number. Thread-safe; no method blocks.
 */
public final class Expectations {
  /** The kind of the facts that tell an owner to retire a client once it is not expected. */
  public static final String DECLARED = "declared";

  private static final String EXPECTATION = StorageQuota.EXPECTATION;

  /**
   * A job's ping secret. Its subject is the job, and its details have the hash. Its state is {@link
   * #DECLARED} if a file has given it.
   */
  private static final String PING = "ping";

  /** As version 0.2.0 wrote it: its subject is the hash, and its details name the job. */
  private static final String SECRET = "secret";

  /**
   * The outcome of {@link #put}.
   *
   * @param before what had this id, or null
   * @param isNews false if nothing has changed but what a controller observes
   */
  public record Stored(
      Expectation expectation,
      @Nullable Expectation before,
      boolean hasNewSecret,
      boolean isNews) {}

  private final ReplicatedStore replicatedStore;
  private final AdminWriter writer;
  private final long withinNanos;
  private final SortedMap<String, Expectation> all = new ConcurrentSkipListMap<>();
  private final SortedMap<String, Expectation> groups = new ConcurrentSkipListMap<>();
  private final Map<String, String> jobsBySecret = new ConcurrentHashMap<>();
  private final Set<String> withDeclaredPing = ConcurrentHashMap.newKeySet();
  private final Set<String> unreadable = ConcurrentHashMap.newKeySet();

  // Only the replicated store's loop changes anything, and only it uses these.
  private final Map<String, Set<String>> secretsByJob = new HashMap<>();
  private final Map<String, String> pingsByJob = new HashMap<>();

  private volatile boolean awaitsSettings;
  private volatile long version;
  private volatile Runnable onChange = () -> {};

  /**
   * Creates the table. Do so before the replicated store loads.
   *
   * @param withinNanos how long an expected client may take to come
   */
  public Expectations(ReplicatedStore replicatedStore, long withinNanos) {
    this.replicatedStore = replicatedStore;
    this.writer = new AdminWriter(replicatedStore);
    this.withinNanos = withinNanos;
    replicatedStore.listen(this::onRows);
  }

  /** Sets whether this node's settings may declare something that is not stored yet. */
  void awaitsSettings(boolean value) {
    awaitsSettings = value;
  }

  /** Sets what runs on the replicated store's loop after each change. */
  public void onChange(Runnable listener) {
    onChange = listener;
  }

  /** Takes rows that have been written. On the replicated store's loop. */
  void onRows(List<Row> rows) {
    long before = version;
    for (Row row : rows) {
      String subject = row.text().subject();
      if (row.text().kind().equals(EXPECTATION)) {
        followExpectation(subject);
      } else if (row.text().kind().equals(SECRET)) {
        followSecret(subject);
      } else if (row.text().kind().equals(PING)) {
        followPing(subject);
      }
    }
    if (version != before) {
      onChange.run();
    }
  }

  private void followExpectation(String id) {
    Row fact = replicatedStore.present(EXPECTATION, id);
    Expectation now = fact == null ? null : RowJsonParser.read(fact, fields -> read(id, fields));
    if (fact != null && now == null) {
      unreadable.add(id);
    } else {
      unreadable.remove(id);
    }
    if (!Objects.equals(now, all.get(id))) {
      all.compute(id, (same, before) -> now);
      groups.compute(id, (same, before) -> now != null && now.isGroup() ? now : null);
      version = replicatedStore.clock();
    }
  }

  private static Expectation read(String id, JsonObject fields) {
    Map<String, String> options = new HashMap<>();
    fields.forEach(field -> options.put(field.getKey(), String.valueOf(field.getValue())));
    return Expectation.ofStored(id, options);
  }

  private void followPing(String job) {
    Row fact = replicatedStore.present(PING, job);
    String hash =
        fact == null ? null : RowJsonParser.read(fact, fields -> fields.getString("hash"));
    String before = hash == null ? pingsByJob.remove(job) : pingsByJob.put(job, hash);
    if (before != null && !before.equals(hash)) {
      jobsBySecret.remove(before, job);
    }
    if (fact != null && fact.text().state().equals(DECLARED)) {
      withDeclaredPing.add(job);
    } else {
      withDeclaredPing.remove(job);
    }
    if (hash != null) {
      jobsBySecret.put(hash, job);
    }
  }

  private void followSecret(String hash) {
    Row fact = replicatedStore.present(SECRET, hash);
    String job = fact == null ? null : RowJsonParser.read(fact, fields -> fields.getString("job"));
    if (job != null) {
      jobsBySecret.put(hash, job);
      secretsByJob.computeIfAbsent(job, first -> new TreeSet<>()).add(hash);
    } else if (jobsBySecret.containsKey(hash)) {
      String before = jobsBySecret.remove(hash);
      secretsByJob.computeIfPresent(
          before, (id, own) -> own.remove(hash) && own.isEmpty() ? null : own);
    }
  }

  /** Returns all expectations by id. The map follows their changes. */
  public SortedMap<String, Expectation> all() {
    return Collections.unmodifiableSortedMap(all);
  }

  /** As {@link #all}, for the groups. */
  public SortedMap<String, Expectation> groups() {
    return Collections.unmodifiableSortedMap(groups);
  }

  /** Returns the expectation with this id, or null. A group's id may end in a slash. */
  public @Nullable Expectation find(String id) {
    return all.getOrDefault(id, groups.get(Expectation.groupOf(id)));
  }

  /** Returns a number that changes with the expectations. */
  public long version() {
    return version;
  }

  /** Returns the job to which a ping secret belongs, or null. */
  public @Nullable ClientSpec jobOf(String secret) {
    // The time that this takes tells a guesser only about hashes.
    String id = jobsBySecret.get(Expectation.hashOf(secret));
    Expectation job = id == null ? null : all.get(id);
    return job == null || job.schedule() == null
        ? null
        : ClientSpec.of(job.id()).withSchedule(job.schedule());
  }

  /** Returns whether only a POST counts as a ping of this job. */
  public boolean isPostOnly(String id) {
    Expectation job = all.get(id);
    return job != null && job.isPostOnly();
  }

  /**
   * Completes when a null from {@link #jobOf} is conclusive, because a majority has been asked.
   * Fails with {@link NotDurableException} if this node cannot tell.
   */
  public Future<Void> whenSure() {
    return replicatedStore.mayLackCluster() || awaitsSettings
        ? Future.failedFuture(new NotDurableException("this node has not found its cluster yet"))
        : replicatedStore.read(ReplicatedStore.Quorum.MAJORITY);
  }

  /**
   * Returns whether this node has not compared its facts with a majority since it started, or has
   * not stored its settings yet.
   */
  public boolean mayBeOutdated() {
    return awaitsSettings || !replicatedStore.nodes().isCaughtUp();
  }

  /** Returns whether this node has caught up, and knows that an id's expectation was removed. */
  boolean isForgotten(String id) {
    Row fact = replicatedStore.fact(EXPECTATION, id);
    return fact != null && fact.isRemoval() && !mayBeOutdated();
  }

  /** Returns what is wrong, one sentence each. */
  public List<String> problems() {
    return unreadable.stream()
        .sorted()
        .limit(1)
        .map(
            "this node cannot read some expectations, such as %s; declare them again, or forget them"
                ::formatted)
        .toList();
  }

  /** Returns whether the settings declare this id. */
  public boolean isFromSettings(String id) {
    Expectation one = all.get(id);
    return one != null && one.set().equals(DeclaredSet.SETTINGS);
  }

  /** Returns whether any expectation does not come from the settings. */
  public boolean hasStored() {
    return all.values().stream().anyMatch(one -> !one.set().equals(DeclaredSet.SETTINGS));
  }

  /** Returns whether a file has given this job's ping secret. */
  public boolean hasDeclaredPing(String job) {
    return withDeclaredPing.contains(job);
  }

  /** Returns the job that has the ping secret with this hash, or null. */
  @Nullable String jobWithHash(String hash) {
    return jobsBySecret.get(hash);
  }

  /**
   * Returns the annotations of an id's expectation, or else those of its innermost group that has
   * any.
   */
  public AlertAnnotations notesOf(String id) {
    for (int end = id.length(); end > 0; end--) {
      Expectation one = (end == id.length() ? all : groups).get(id.substring(0, end));
      if (one != null
          && ClientIds.hasPrefix(id, one.scope())
          && !one.notes().equals(AlertAnnotations.NONE)) {
        return one.notes();
      }
    }
    return AlertAnnotations.NONE;
  }

  /** Returns a copy of the ids of all expected clients and groups. */
  public ExpectedSet expected() {
    Set<String> clients =
        all.values().stream()
            .filter(one -> !one.isGroup())
            .map(Expectation::id)
            .collect(Collectors.toSet());
    Set<String> managed =
        groups.values().stream()
            .filter(one -> one.management() != null)
            .map(Expectation::id)
            .collect(Collectors.toSet());
    return new ExpectedSet(clients, Set.copyOf(groups.keySet()), managed, withinNanos);
  }

  /** As {@link #expected}, without the single clients and without which groups are managed. */
  public ExpectedSet expectedGroups() {
    return new ExpectedSet(Set.of(), Set.copyOf(groups.keySet()), Set.of(), withinNanos);
  }

  /**
   * Stores an expectation. Fails with {@link RefusedException}, {@link StorageQuota.FullException},
   * {@link NotDurableException} or {@link ForbiddenException}.
   *
   * @param wanted with the secret for a job that has none yet
   * @param isNewSecret whether that secret replaces the job's present ones
   * @param mayChange whether the author's right covers a scope
   */
  public Future<Stored> put(
      Expectation wanted, boolean isNewSecret, Author author, Predicate<String> mayChange) {
    return put(() -> wanted, isNewSecret, author, mayChange);
  }

  /**
   * As above, for an expectation that depends on the present one.
   *
   * @param edit runs once this node has caught up, and no other change here comes between it and
   *     the write. What it throws fails the result.
   */
  public Future<Stored> put(
      Supplier<Expectation> edit, boolean isNewSecret, Author author, Predicate<String> mayChange) {
    return writer.run(
        author,
        Quorum.MAJORITY,
        rows -> {
          Expectation wanted = edit.get();
          String id = wanted.id();
          Expectation before = all.get(id);
          // The settings have no say in a ping URL that they do not give.
          boolean isOnlyUrl =
              isNewSecret && !hasDeclaredPing(id) && wanted.withSecretHash("").equals(before);
          check(before, mayChange, isOnlyUrl);
          Expectation next = merge(before, wanted, isNewSecret).withSecretHash("");
          Row.Text wantedText = replicatedStore.admitted(text(next, author));
          boolean isNewJob = before == null || before.schedule() == null;
          boolean needsSecret =
              next.management() == null
                  && (isNewJob || !(pingsByJob.containsKey(id) || secretsByJob.containsKey(id)));
          boolean hasNewSecret = next.schedule() != null && (isNewSecret || needsSecret);
          if (hasNewSecret) {
            writePing(id, wanted.secretHash(), "", author, rows);
          }
          Row present = replicatedStore.present(EXPECTATION, id);
          Row unchanged = next.equals(before) ? present : null;
          rows.add(unchanged != null ? unchanged : replicatedStore.put(wantedText));
          // A controller reports counts all the time. Anybody else who does so leaves a trace.
          boolean isObservation =
              before != null
                  && before.differsOnlyInObservations(next)
                  && present != null
                  && author.isSameAs(present.text().author());
          boolean isNews = (unchanged == null && !isObservation) || hasNewSecret;
          if (isNews) {
            record(before, next, hasNewSecret ? " with a new ping URL" : "", author, rows);
          }
          onRows(rows);
          return new Stored(next, before, hasNewSecret, isNews);
        });
  }

  private void writePing(String job, String hash, String state, Author author, List<Row> rows) {
    revokeOldSecrets(job, author, rows);
    String details = JsonObject.of("hash", hash).encode();
    rows.add(replicatedStore.declare(new Row.Text(PING, job, state, details, author.name())));
  }

  private void record(
      @Nullable Expectation before, Expectation next, String more, Author author, List<Row> rows) {
    String text = "expects " + next.describe() + more;
    rows.add(
        AdminWriter.record(
            replicatedStore, next.scope(), text, author.name(), before == null ? 0 : before.min()));
  }

  /**
   * Writes one change of a set, and its row in the history. On the loop; pass the rows to {@link
   * #onRows} afterwards.
   */
  void write(SetPlan.ExpectationEdit edit, Author author, List<Row> rows) {
    Expectation before = edit.before();
    Expectation after = edit.after();
    if (after == null) {
      Expectation gone = Objects.requireNonNull(before);
      remove(gone, author, rows);
      // The client's owner then retires it, also if this node goes down first.
      rows.add(
          replicatedStore.declare(new Row.Text(DECLARED, gone.id(), gone.kind().word(), "{}")));
      return;
    }
    String hash = edit.pingHash();
    if (hash != null && hash.isEmpty()) {
      revokeOldSecrets(after.id(), author, rows);
      rows.addAll(replicatedStore.remove(PING, after.id(), author.name()));
    } else if (hash != null) {
      writePing(after.id(), hash, DECLARED, author, rows);
    }
    if (!after.equals(before)) {
      rows.add(replicatedStore.put(text(after, author)));
    }
    String ping =
        hash == null
            ? ""
            : hash.isEmpty() ? " without its ping URL" : " with the ping URL of its secret";
    record(before, after, ping, author, rows);
  }

  /** Adds a change that touches no expectation to the history. */
  public void record(String id, String text, Author author) {
    AdminWriter.record(replicatedStore, id, text, author.name());
  }

  /** The author's right does not cover the expectation that has this id. */
  public static final class ForbiddenException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ForbiddenException(String id) {
      super(id, null, false, false);
    }
  }

  private void check(
      @Nullable Expectation present, Predicate<String> mayChange, boolean mayBeOfSettings) {
    if (present != null && !mayChange.test(present.scope())) {
      throw new ForbiddenException(present.id());
    } else if (present != null && isFromSettings(present.id()) && !mayBeOfSettings) {
      throw new RefusedException(present.id() + " is declared in the settings; change it there");
    }
  }

  private static Expectation merge(
      @Nullable Expectation before, Expectation wanted, boolean isNewSecret) {
    if (before != null && before.probe() != null && wanted.probe() == null) {
      throw new RefusedException(wanted.id() + " is a probe; forget it first");
    } else if (before == null || before.schedule() == null) {
      if (isNewSecret && wanted.schedule() == null) {
        throw new RefusedException(wanted.id() + " needs a schedule to get a ping URL");
      }
      return wanted;
    } else if (wanted.isGroup() || wanted.probe() != null) {
      throw new RefusedException(wanted.id() + " is a job with a ping URL; forget it first");
    }
    return wanted.schedule() == null ? before : wanted;
  }

  static Row.Text text(Expectation one, Author author) {
    JsonObject fields = new JsonObject();
    one.storedOptions().forEach(fields::put);
    return new Row.Text(EXPECTATION, one.id(), "", fields.encode(), author.name());
  }

  private void revokeOldSecrets(String id, Author author, List<Row> rows) {
    for (String hash : secretsByJob.getOrDefault(id, Set.of())) {
      rows.addAll(replicatedStore.remove(SECRET, hash, author.name()));
    }
  }

  /**
   * Removes the expectation of a client or a group, and returns whether there was one. Fails like
   * {@link #put}.
   */
  public Future<Boolean> forget(String id, Author author, Predicate<String> mayChange) {
    return writer.run(
        author,
        Quorum.MAJORITY,
        rows -> {
          Expectation known = find(id);
          check(known, mayChange, /* mayBeOfSettings= */ false);
          if (known == null && !mayChange.test(id)) {
            throw new ForbiddenException(id);
          }
          if (known == null) {
            remove(id, author, rows);
          } else {
            remove(known, author, rows);
          }
          onRows(rows);
          return known != null;
        });
  }

  private void remove(Expectation one, Author author, List<Row> rows) {
    remove(one.id(), author, rows);
    rows.add(
        AdminWriter.record(
            replicatedStore, one.scope(), "forgets " + one.text(), author.name(), one.min()));
  }

  private void remove(String id, Author author, List<Row> rows) {
    revokeOldSecrets(id, author, rows);
    rows.addAll(replicatedStore.remove(PING, id, author.name()));
    rows.addAll(replicatedStore.remove(EXPECTATION, id, author.name()));
  }

  /**
   * Removes the expectations with a prefix, except those of the settings, and returns their number.
   * On the loop.
   */
  int removeAll(String prefix, Author author) {
    List<Expectation> own =
        all.values().stream()
            .filter(one -> ClientIds.hasPrefix(one.scope(), prefix) && !isFromSettings(one.id()))
            .toList();
    List<Row> rows = new ArrayList<>();
    own.forEach(one -> remove(one.id(), author, rows));
    onRows(rows);
    return own.size();
  }

  /**
   * Returns for how long this node has been running since an id's expectation was written, or 0.
   */
  public long expectedForNanos(String id) {
    Row fact = replicatedStore.present(EXPECTATION, id);
    return fact == null
        ? 0
        : Math.max(0, replicatedStore.runningMillis() - fact.bornMillis()) * MILLI;
  }

  /**
   * Returns how long ago an id's expectation was written, or 0. The logical clock may jump ahead,
   * so no verdict may rest on this.
   */
  public long expectedAgoNanos(String id) {
    Row fact = replicatedStore.present(EXPECTATION, id);
    return fact == null ? 0 : Math.max(0, replicatedStore.clock() - fact.clock()) * 1_000;
  }
}
