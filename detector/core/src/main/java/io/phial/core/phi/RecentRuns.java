package io.phial.core.phi;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers which client taught its cohort which runs of missing beats, so that the cohort can take
 * them back. The cohorts of a shard share one instance, which bounds the memory for all of them.
 * Not thread-safe.
 */
public final class RecentRuns {
  /** Bounds the memory to about 10 MB. The clients with the oldest runs make room. */
  private static final int RUNS_MAX = 1 << 18;

  /** A client's entry takes as much memory as this many runs. */
  private static final int CLIENT_RUNS = 4;

  private static final int RUNS_EACH_MAX = 64;

  /** A run, the class that counted it, its weight there, and the cohort's change points before. */
  record Run(int lossClass, int missing, boolean censored, float weight, int alarms) {}

  /** What is remembered about one client. */
  static final class Client {
    private final List<Run> runs = new ArrayList<>(1);
    private final RepeatedStalls cohort;

    /** The round of {@link RepeatedStalls} in which the client last stalled; 0 if it never did. */
    int round;

    long stalledNanos;

    /** The log-likelihood ratio of its repeats in that round. */
    double evidence;

    private Client(RepeatedStalls cohort) {
      this.cohort = cohort;
    }
  }

  /** In the order of their last use. */
  private final Map<Long, Client> clients = new LinkedHashMap<>(16, 0.75f, true);

  private int runs;

  /** Creates an empty memory. */
  public RecentRuns() {}

  /** Returns a client's entry, which is new if the client was unknown or in another cohort. */
  Client client(long identity, RepeatedStalls cohort) {
    for (Iterator<Client> oldest = clients.values().iterator();
        runs + CLIENT_RUNS * clients.size() > RUNS_MAX;
        oldest.remove()) {
      runs -= oldest.next().runs.size();
    }
    Client client = clients.get(identity);
    if (client == null || client.cohort != cohort) {
      runs -= client == null ? 0 : client.runs.size();
      client = new Client(cohort);
      clients.put(identity, client);
    }
    return client;
  }

  void add(Client client, Run run) {
    client.runs.add(run);
    if (client.runs.size() > RUNS_EACH_MAX) {
      client.runs.remove(0);
    } else {
      runs++;
    }
  }

  /** Returns the client's runs and forgets them. */
  List<Run> take(Client client) {
    List<Run> taken = List.copyOf(client.runs);
    client.runs.clear();
    runs -= taken.size();
    return taken;
  }
}
