package io.phial.core.check;

import io.phial.Verdict;

/** What this package reads of a shard's clients. A row is a client's place in the shard's table. */
public interface CheckedClients {
  /** Returns the row of a registered client. */
  int rowOf(String id);

  /** Returns a client's id. */
  String id(int row);

  /** Returns a client's present verdict. */
  Verdict verdict(int row);

  /** Returns the number that changes whenever a client starts. */
  long incarnation(int row);

  /** Returns the interval by which a client is judged. */
  long intervalNanos(int row);

  /** Returns the time of a service's last beat, or the end of the silence that it announced. */
  long lastArrivalNanos(int row);

  /** Returns whether Phial itself checks a client. */
  boolean isProbed(int row);
}
