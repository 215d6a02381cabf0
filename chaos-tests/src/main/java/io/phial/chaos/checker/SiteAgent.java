package io.phial.chaos.checker;

import io.phial.chaos.checker.Story.Action;
import io.phial.chaos.checker.Story.Step;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProbeResult.Outcome;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Checks a {@link Site} from the inside, by "Results of checks" in {@code
 * docs/reference/clients.md}. It beats through a few failures, and reports the fourth in a row.
 */
final class SiteAgent {
  /** The agent of a site that never fails uses datagrams, of which this share is lost. */
  private static final double LOSS_SHARE = 0.2;

  private static final int NO_NODE = -1;

  private final Site site;
  private final Backend backend;
  private final History history;
  private final RandomGenerator random;
  private final Protocol protocol;
  private final ScriptedClient client;
  private CheckResults results;

  SiteAgent(Site site, Backend backend, History history, RandomGenerator random) {
    this.site = site;
    this.backend = backend;
    this.history = history;
    this.random = random;
    protocol = site.phases().isEmpty() ? Protocol.UDP : Protocol.TCP;
    client = new ScriptedClient(new Story(site.id(), 0, List.of()), 0, backend, history, random);
    results = CheckResults.none((int) site.intervalMillis());
  }

  void start() {
    client.lose(protocol == Protocol.UDP ? LOSS_SHARE : 0);
    play(Action.START);
    check(backend.nowMillis());
  }

  private void check(long dueMillis) {
    CheckResults before = results;
    boolean hasPassed = site.call(NO_NODE, backend.nowMillis(), history) == Outcome.PASSED;
    results = before.after(hasPassed ? "" : ClientLink.FAILURE_REASON);
    if (before.failed() != 0 || !hasPassed) {
      client.tell(results);
    }
    if (results.failuresInARow() == Site.FAILURES) {
      play(Action.FAILURE);
    } else if (hasPassed && before.failuresInARow() >= Site.FAILURES) {
      play(Action.RESUME);
    }
    long nextMillis = dueMillis + site.intervalMillis();
    backend.later(Math.max(0, nextMillis - backend.nowMillis()), () -> check(nextMillis));
  }

  private void play(Action action) {
    client.turnTo(new Step(action, protocol, random.nextInt(backend.nodes()), 0, 0));
  }
}
