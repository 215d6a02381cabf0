package io.phial.protocol;

/** Receives a {@link LineParser}'s messages in stream order. */
public interface LineParserListener {
  /** Handles a bare heartbeat. Reply with {@code ACK} and no newline. */
  void onBeat();

  /** Handles a newline after a bare heartbeat. Reply with a newline. */
  void onLineEnd();

  /**
   * Handles a heartbeat with arguments.
   *
   * @param acked true if {@link #onBeat} was already called for this line, so only a newline is
   *     due; otherwise reply with {@code ACK} and a newline
   */
  void onBeatLine(BeatLine line, boolean acked);

  /** Handles a one-byte heartbeat. Reply with a dot and no newline. */
  void onShortBeat();

  /** Handles the {@code PONG} reply to the node's {@code PING}. Valid only after a heartbeat. */
  void onPong();

  /** Handles {@code PING}. Reply with {@code PONG} and a newline. */
  void onPing();

  /** Handles {@code BYE}, which ends the stream. The reason may be empty. */
  void onGoodbye(String reason);

  /**
   * Handles {@code GONE}, an agent's report that its program is gone. Ends the stream.
   *
   * @param how a short printable reason; may be empty
   */
  void onGone(String how);

  /** Handles {@code DOWN}, an agent's report that its program fails its check. Ends the stream. */
  default void onDown(BeatLine client, FailedCheck check) {}

  /** Handles {@code CHECKS}, the results of a client's checks. It is no beat, and has no reply. */
  default void onChecks(CheckResults results) {}

  /** Handles {@code RUN}, a step of a job's run with the query of an HTTP beat. Ends the stream. */
  default void onRun(String id, String query) {}

  /**
   * Handles an invalid line. Reply with {@code ERR}, a space, the reason and a newline.
   *
   * @param oversized true if the line was too long
   */
  void onError(String reason, boolean oversized);

  /** Reports the id, which may be any text, that causes the following {@link #onError}. */
  default void onInvalidId(String id, String reason) {}
}
