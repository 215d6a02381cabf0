package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Many TCP and UDP clients in one process. The UDP clients use the lossy relays.
 *
 * @param process runs them
 * @param ids of all its clients
 */
public record Fleet(ChildProcess process, List<String> ids) {
  /** Returns the ids of a fleet's clients of one transport. */
  static List<String> idsOf(String transport, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> String.format(Locale.ROOT, "fleet-%s-%04d", transport, i))
        .toList();
  }
}
