package io.phial.client;

import io.phial.protocol.BeatCodec;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A message that no later beat would repair, so the cluster must confirm it.
 *
 * @param how why the program ended; may be empty
 * @param millisLeft the time until a silence ends
 * @param confirmed completes with the outcome
 * @param log of a run; only HTTP carries it
 */
record DurableReport(
    Kind kind,
    String how,
    LongSupplier millisLeft,
    CompletableFuture<Boolean> confirmed,
    String log) {
  enum Kind {
    QUIET,
    HANDOVER,
    GOODBYE,
    FAILURE,
    /** A failure after which the client waits for its health check to pass again. */
    UNHEALTHY,
    /** An agent's report that registers its program without a beat. */
    FAILED_CHECK,
    /** The start of a job's run. Its text is a query, as is that of the end. */
    RUN_START,
    RUN_END
  }

  static DurableReport of(Kind kind, String how) {
    return new DurableReport(kind, how, () -> 0, new CompletableFuture<>(), "");
  }

  static DurableReport silence(Kind kind, LongSupplier millisLeft) {
    return new DurableReport(kind, "", millisLeft, new CompletableFuture<>(), "");
  }

  DurableReport withLog(String text) {
    return new DurableReport(kind, how, millisLeft, confirmed, text);
  }

  /** Returns the kind in the words of the log. */
  String name() {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** Returns the silence to announce, or 0 if there is none or it is over. */
  int silenceMillis() {
    return (int) Math.max(0, Math.min(BeatCodec.SILENCE_MILLIS_MAX, millisLeft.getAsLong()));
  }

  /** True if the client stops after this durable report. */
  boolean isLast() {
    return kind != Kind.QUIET && kind != Kind.UNHEALTHY;
  }
}
