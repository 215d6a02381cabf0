package io.phial.chaos.scenario;

import java.io.IOException;

/** A simulated or real cluster on which a scenario can run. Times are seconds on its own clock. */
public interface Backend {
  /** Starts all nodes and clients without waiting. From now on their verdicts go to the log. */
  void start(Playback log) throws IOException, InterruptedException;

  /** Returns the present time. */
  double now();

  /** Returns at this time, or at once if it has passed. */
  void runUntil(double time) throws InterruptedException;

  /** Injects a fault now. It heals by itself. */
  void inject(Scenario.Step step) throws IOException, InterruptedException;

  /** Returns how many clients of a group the cluster lists as ALIVE; 0 if it cannot tell. */
  long aliveClients(Scenario.Clients group) throws InterruptedException;
}
