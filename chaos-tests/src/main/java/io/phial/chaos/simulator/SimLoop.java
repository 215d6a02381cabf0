package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.node.eventloop.Loop;

/** One event loop of a simulated node. */
record SimLoop(SimProcess process, Inbox.Source queue) implements Loop {
  SimLoop(SimProcess process) {
    this(process, process.inbox.source());
  }

  @Override
  public long nowNanos() {
    return process.clock();
  }

  @Override
  public long epochMillis() {
    return process.ownEpochMillis();
  }

  @Override
  public void later(long millis, Runnable task) {
    if (millis == 0) {
      queue.post(task);
    } else {
      queue.later(millis * MILLI, task);
    }
  }

  @Override
  public void afterPoll(long nanos, Runnable task) {
    queue.later(Math.max(0, nanos), task);
  }
}
