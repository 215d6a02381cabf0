package io.phial.harness.junit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Finds members that certainly led at the same time. Thread-safe. */
final class Leadership {
  /*
   * An answer was true at some unknown time between question and reply. So a term began no later
   * than its first reply, and ended no earlier than its last question. Two terms overlap for
   * certain only if each began before the other ended. Slow replies can hide an overlap, but
   * cannot invent one.
   */
  private record Term(String member, String id, Duration firstReply, Duration lastQuestion) {}

  private final List<Term> ended = new ArrayList<>();
  private final Map<String, Term> current = new HashMap<>();

  synchronized void onLeads(String member, String id, Duration question, Duration reply) {
    Term term = current.get(member);
    boolean continues = term != null && term.id().equals(id);
    if (!continues) {
      onFollows(member);
    }
    current.put(
        member,
        new Term(
            member, id, continues ? Objects.requireNonNull(term).firstReply() : reply, question));
  }

  /** Also for a member that does not answer, because it may be restarting. */
  synchronized void onFollows(String member) {
    Term term = current.remove(member);
    if (term != null) {
      ended.add(term);
    }
  }

  synchronized boolean isLeading(String member) {
    return current.containsKey(member);
  }

  synchronized List<String> problems() {
    List<Term> terms = new ArrayList<>(ended);
    terms.addAll(current.values());
    if (terms.stream().noneMatch(term -> beganBeforeEnd(term, term))) {
      return List.of("no member named the same term twice in a row, so nothing was checked");
    }
    List<String> problems = new ArrayList<>();
    for (Term a : terms) {
      for (Term b : terms) {
        if (a.member().compareTo(b.member()) < 0 && beganBeforeEnd(a, b) && beganBeforeEnd(b, a)) {
          long millis = Math.max(a.firstReply().toMillis(), b.firstReply().toMillis());
          problems.add(a.member() + " and " + b.member() + " both led at " + millis / 1e3 + " s");
        }
      }
    }
    return List.copyOf(problems);
  }

  private static boolean beganBeforeEnd(Term one, Term other) {
    return one.firstReply().compareTo(other.lastQuestion()) < 0;
  }
}
