package io.phial.node.admin;

import io.phial.common.Secret;
import io.phial.core.replication.Row;
import io.phial.node.auth.Rights;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.config.Expectation.Kind;
import io.phial.node.config.Place;
import io.phial.node.config.ProbeSecrets;
import io.phial.node.config.RecurringMute;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The difference between declared sets and what is stored. Making it changes nothing, so a dry run
 * and the real one agree.
 *
 * <p>The rule: an entry belongs to the set that has applied it last. A set adopts what belongs to
 * nobody. It takes from another set only if asked to, and from the settings or a controller never.
 * The settings take from anybody.
 */
public final class SetPlan {
  /** How far a plan goes. */
  public enum Extent {
    /** It only takes the entries that its set does not own yet. */
    ADD,
    /** It also changes entries. */
    CHANGE,
    /** It also removes what its sets own, but no longer declare. */
    PRUNE
  }

  /**
   * What a caller wants.
   *
   * @param replaces whether it may take entries from other sets, and change their kind
   * @param isDryRun whether the right to read is enough
   */
  public record Request(
      List<DeclaredSet> sets,
      Extent extent,
      boolean replaces,
      boolean isDryRun,
      Rights rights,
      AdminWriter.Author author) {}

  /** One change for the caller; see the schema {@code Change}. Secrets are masked. */
  public record Change(String action, String kind, String id, Map<String, Difference> options) {}

  /** An option before and after. A value is empty if the option is not set. */
  public record Difference(String from, String to) {}

  /** Why an entry cannot be applied. */
  public record Problem(Place place, String id, String detail) {}

  /**
   * A change of an expectation.
   *
   * @param after null to remove it
   * @param pingHash null to keep the ping secret, and empty to remove it
   */
  record ExpectationEdit(
      @Nullable Expectation before, @Nullable Expectation after, @Nullable String pingHash) {
    String id() {
      return Objects.requireNonNull(after == null ? before : after).id();
    }
  }

  /** A change of a recurring mute, which is removed if nothing comes after. */
  record MuteEdit(RecurringMute mute, RecurringMutes.@Nullable Stored after) {}

  private static final String SECRET_TAKEN = "another job has this secret; each needs its own";

  final List<ExpectationEdit> expectationEdits = new ArrayList<>();
  final List<MuteEdit> muteEdits = new ArrayList<>();

  /** What the edits would store. */
  final List<Row.Text> facts = new ArrayList<>();

  private final List<Change> changes = new ArrayList<>();
  private final List<Problem> problems = new ArrayList<>();
  private final Map<String, DeclaredExpectation> newSecrets = new HashMap<>();
  private final Request request;
  private final Expectations table;
  private final Map<String, RecurringMutes.Stored> mutes;
  private int unchanged;

  SetPlan(Request request, Expectations table, RecurringMutes mutes) {
    this.request = request;
    this.table = table;
    this.mutes = mutes.all();
  }

  /**
   * Returns the small steps that make the plan. Run them in order, on the replicated store's loop.
   */
  List<Runnable> steps() {
    List<Runnable> steps = new ArrayList<>();
    for (DeclaredSet set : request.sets) {
      set.expectations().forEach(one -> steps.add(() -> compare(one, set.name())));
      set.mutes().forEach(one -> steps.add(() -> compare(one, set.name())));
    }
    if (request.extent == Extent.PRUNE) {
      steps.add(this::prune);
    }
    steps.add(this::checkSecretsAreFree);
    return steps;
  }

  /** Returns what would change, in the order of the files, with the removals last. */
  public List<Change> changes() {
    return changes;
  }

  /** Returns why nothing can be applied; empty if all can. */
  public List<Problem> problems() {
    return problems;
  }

  /** Returns how many entries are stored as they are declared. */
  public int unchanged() {
    return unchanged;
  }

  private boolean mayTouch(String scope) {
    return request.isDryRun ? request.rights.mayRead(scope) : request.rights.mayExpect(scope);
  }

  private String missingRight(String scope) {
    return "this needs the " + (request.isDryRun ? "read" : "expect") + " right for " + scope;
  }

  private void compare(DeclaredExpectation declared, String set) {
    String id = declared.id();
    Expectation before = table.all().get(id);
    try {
      for (Expectation one :
          before == null
              ? List.of(declared.expectation())
              : List.of(declared.expectation(), before)) {
        require(mayTouch(one.scope()), missingRight(one.scope()));
      }
      if (before != null && request.extent == Extent.ADD && before.set().equals(set)) {
        return;
      }
      Expectation after = declared.toStore(before).inSet(set);
      String pingHash = pingHash(declared, before);
      // What an export has taken from the settings can be applied as it is.
      boolean isAsInSettings =
          before != null && table.isFromSettings(id) && after.inSet(before.set()).equals(before);
      var options = differences(before, after, pingHash);
      if (before != null && (options.isEmpty() || (isAsInSettings && pingHash == null))) {
        unchanged++;
        return;
      }
      if (before != null && !set.equals(DeclaredSet.SETTINGS)) {
        checkReplacement(before, after);
      }
      require(
          after.probe() == null || request.isDryRun || request.rights.probe(),
          "this needs the probe right, because it makes a node call an address");
      if (pingHash != null && !pingHash.isEmpty()) {
        require(newSecrets.put(pingHash, declared) == null, SECRET_TAKEN);
      }
      expectationEdits.add(new ExpectationEdit(before, after, pingHash));
      facts.add(Expectations.text(after, request.author));
      changes.add(new Change(before == null ? "add" : "change", after.kind().word(), id, options));
    } catch (IllegalArgumentException e) {
      problems.add(new Problem(declared.place(), id, String.valueOf(e.getMessage())));
    }
  }

  /** A secret that a file has given goes with that line. One that Phial has made stays. */
  private @Nullable String pingHash(DeclaredExpectation declared, @Nullable Expectation before) {
    String id = declared.id();
    boolean wasJob = before != null && before.schedule() != null;
    if (declared.expectation().schedule() == null) {
      return wasJob ? "" : null;
    } else if (declared.keepsSecret()) {
      require(
          wasJob || !declared.secretFile().isEmpty(),
          "secret is the mask, but none is stored; give the real one");
      return null;
    } else if (declared.secret().isEmpty()) {
      return table.hasDeclaredPing(id) ? "" : null;
    }
    String hash = Expectation.hashOf(declared.secret().text());
    return table.hasDeclaredPing(id) && id.equals(table.jobWithHash(hash)) ? null : hash;
  }

  private void checkReplacement(Expectation before, Expectation after) {
    require(
        before.management() == null,
        "a controller manages it; change the annotations of its workload");
    checkOwner(before.set(), after.set());
    Kind was = before.kind();
    boolean isJobOrProbe = after.schedule() != null || after.probe() != null;
    // Only its removal retires a job or a probe.
    require(
        was == Kind.CLIENT || was == Kind.GROUP || isJobOrProbe,
        "it is a " + was.word() + "; prune or forget it first");
    require(
        was == after.kind()
            || (was == Kind.CLIENT && isJobOrProbe)
            || request.replaces
            || (!after.set().isEmpty() && after.set().equals(before.set())),
        "it is expected already, as a "
            + was.word()
            + "; choose another name, or confirm with --replace");
  }

  private void checkOwner(String owner, String set) {
    require(!owner.equals(DeclaredSet.SETTINGS), "it is declared in the settings; change it there");
    require(
        owner.isEmpty() || owner.equals(set) || request.replaces,
        "it belongs to the set "
            + owner
            + "; remove it from this file, or take it over with --replace");
  }

  private Map<String, Difference> differences(
      @Nullable Expectation before, Expectation after, @Nullable String pingHash) {
    if (after.equals(before) && pingHash == null) {
      return Map.of();
    }
    Map<String, Difference> all =
        before == null
            ? differences(Map.of(), Map.of(), after.options(), shown(after), after.scope())
            : differences(
                before.options(), shown(before), after.options(), shown(after), after.scope());
    all.remove("min", new Difference("", "0"));
    all.compute("secret", (_, _) -> all.get(ProbeSecrets.OPTION));
    all.remove(ProbeSecrets.OPTION);
    if (pingHash != null) {
      boolean hadOne = table.hasDeclaredPing(after.id()) || pingHash.isEmpty();
      all.put(
          "secret",
          new Difference(hadOne ? Secret.MASK : "", pingHash.isEmpty() ? "" : Secret.MASK));
    }
    if (!request.rights.mayExpect(after.scope())) {
      // Otherwise a reader could guess a secret by trying.
      all.values().removeIf(it -> it.from.equals(it.to));
    }
    return all;
  }

  private static Map<String, String> shown(Expectation one) {
    Map<String, String> options = one.options();
    options.putAll(one.probeOptions());
    return options;
  }

  private Map<String, Difference> differences(
      Map<String, String> before,
      Map<String, String> shownBefore,
      Map<String, String> after,
      Map<String, String> shownAfter,
      String scope) {
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    Map<String, Difference> all = new TreeMap<>();
    for (String name : names) {
      if (!Objects.equals(before.get(name), after.get(name))) {
        String from =
            before.containsKey(name) && !request.rights.mayRead(scope)
                ? Secret.MASK
                : shownBefore.getOrDefault(name, "");
        all.put(name, new Difference(from, shownAfter.getOrDefault(name, "")));
      }
    }
    return all;
  }

  private void compare(RecurringMute declared, String set) {
    RecurringMutes.Stored before = mutes.get(declared.key());
    var after = new RecurringMutes.Stored(declared, set, request.author.name());
    String scope = Mutes.scopeOf(declared.id());
    Map<String, String> old = before == null ? Map.of() : before.options();
    var options = differences(old, old, after.options(), after.options(), scope);
    try {
      require(mayTouch(scope), missingRight(declared.id()));
      String owner = before == null ? "" : before.set();
      if (options.isEmpty()
          || (request.extent == Extent.ADD && owner.equals(set))
          || (owner.equals(DeclaredSet.SETTINGS) && options.keySet().equals(Set.of("set")))) {
        unchanged++;
        return;
      } else if (!set.equals(DeclaredSet.SETTINGS)) {
        checkOwner(owner, set);
      }
      muteEdits.add(new MuteEdit(declared, after));
      facts.add(RecurringMutes.text(after));
      changes.add(new Change(before == null ? "add" : "change", "mute", declared.id(), options));
    } catch (IllegalArgumentException e) {
      problems.add(new Problem(declared.place(), declared.id(), String.valueOf(e.getMessage())));
    }
  }

  private void prune() {
    Set<String> names = new HashSet<>();
    Set<String> declared = new HashSet<>();
    for (DeclaredSet set : request.sets) {
      names.add(set.name());
      set.expectations().forEach(one -> declared.add(one.id()));
      set.mutes().forEach(one -> declared.add(one.key()));
    }
    names.remove("");
    for (Expectation one : table.all().values()) {
      if (names.contains(one.set()) && !declared.contains(one.id()) && mayTouch(one.scope())) {
        expectationEdits.add(new ExpectationEdit(one, null, null));
        changes.add(new Change("remove", one.kind().word(), one.id(), Map.of()));
      }
    }
    mutes.forEach((key, one) -> {
      String scope = Mutes.scopeOf(one.mute().id());
      if (names.contains(one.set()) && !declared.contains(key) && mayTouch(scope)) {
        muteEdits.add(new MuteEdit(one.mute(), null));
        var options = differences(one.options(), one.options(), Map.of(), Map.of(), scope);
        changes.add(new Change("remove", "mute", one.mute().id(), options));
      }
    });
  }

  /** A job may get the secret of another only if that one gives it up, as when it is renamed. */
  private void checkSecretsAreFree() {
    Set<String> givingUp = new HashSet<>();
    for (ExpectationEdit edit : expectationEdits) {
      if (edit.before != null && (edit.after == null || edit.pingHash != null)) {
        givingUp.add(edit.before.id());
      }
    }
    newSecrets.forEach((hash, one) -> {
      String holder = table.jobWithHash(hash);
      if (holder != null && !givingUp.contains(holder)) {
        problems.add(new Problem(one.place(), one.id(), SECRET_TAKEN));
      }
    });
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }
}
