package io.phial.chaos.checker;

import io.phial.chaos.checker.BrokerFault.Absence;
import io.phial.chaos.checker.History.Outage;
import java.util.random.RandomGenerator;

/** Plays a script on a backend whose cluster is ready. */
public final class ScriptRunner {
  /** Time for the last durable report, the silence that it announces, and most of the bound. */
  private static final long SETTLE_MILLIS = 30_000;

  private static final long COUNT_MILLIS = 250;
  private static final int PROBE_ATTEMPTS = 5;

  private final Script script;
  private final Plan plan;
  private final Backend backend;
  private final History history;
  private final Runnable onOver;

  /**
   * Creates a run without starting it.
   *
   * @param onOver runs when it is time for the snapshots; the living clients go on beating
   */
  public ScriptRunner(Script script, Backend backend, History history, Runnable onOver) {
    this.script = script;
    this.plan = script.plan();
    this.backend = backend;
    this.history = history;
    this.onOver = onOver;
  }

  /** Starts the run. Call it on the backend's thread, at time 0. */
  public void start() {
    for (Story story : script.stories()) {
      if (!MqttDevices.isDevice(story.id()) || backend.broker().isPresent()) {
        RandomGenerator random = Script.random(plan, story.id());
        ScriptedClient client =
            new ScriptedClient(story, plan.durationMillis(), backend, history, random);
        backend.later(story.startMillis(), client::nextStep);
      }
    }
    backend.broker().ifPresent(this::planAbsences);
    backend.api().ifPresent(api -> Operator.play(script, backend, api, history));
    backend.sites().ifPresent(this::startSites);
    new Nemesis(plan, script.faults().values(), backend, history, this::settle).start();
    count(0);
  }

  private void startSites(Backend.Sites server) {
    for (Site site : script.sites().stream().filter(server::canPlay).toList()) {
      history.add(site);
      if (site.isProbed()) {
        probe(server, site, 0);
      } else {
        RandomGenerator random = Script.random(plan, site.id());
        backend.later(
            random.nextLong(Story.INTERVAL_MILLIS),
            new SiteAgent(site, backend, history, random)::start);
      }
    }
  }

  private void probe(Backend.Sites server, Site site, int attempt) {
    server.probe(
        attempt % plan.nodes(),
        site,
        isDone -> {
          if (!isDone && attempt < PROBE_ATTEMPTS) {
            probe(server, site, attempt + 1);
          } else if (!isDone) {
            history.couldNotCheck("no node took the probe of " + site.id());
          }
        });
  }

  private void planAbsences(Backend.Broker broker) {
    for (Absence absence : script.absences().values()) {
      history.add(absence);
      backend.later(absence.beginMillis(), broker::kill);
      backend.later(absence.endMillis(), broker::start);
    }
  }

  private void count(int node) {
    if (history.overMillis() == 0) {
      backend.count(node);
      backend.later(COUNT_MILLIS, () -> count((node + 1) % plan.nodes()));
    }
  }

  /** Ends the run when no fault postpones a verdict any more. An earlier end would hide them. */
  private void settle() {
    long nowMillis = backend.nowMillis();
    long endMillis =
        history.outages(0, nowMillis).stream()
            .filter(Outage::isRestartOfAll)
            .mapToLong(
                it -> it.endMillis() + AllowedDelays.RESTART_MILLIS + AllowedDelays.RETURN_MILLIS)
            .reduce(Math.max(nowMillis, plan.durationMillis()) + SETTLE_MILLIS, Math::max);
    backend.later(
        Math.max(endMillis, MqttDevices.settledMillis(history)) - nowMillis,
        () -> {
          history.over(backend.nowMillis());
          onOver.run();
        });
  }
}
