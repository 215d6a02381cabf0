package io.phial.node.cluster;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.wire.ReplayGuard;
import io.phial.membership.wire.ValueSeal;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts each bus frame for one receiver or one request, and rejects replays. All sessions of
 * this process share one instance, so replay protection survives a rejoin. Without keys, frames are
 * plain text. Thread-safe.
 */
final class BusSeal {
  private final @Nullable ValueSeal seal;
  private final ClusterMeters meters;
  private final ReplayGuard heard = new ReplayGuard();

  /**
   * Creates the bus seal.
   *
   * @param seal used only for frames, so that large ones do not block other users
   */
  BusSeal(@Nullable ValueSeal seal, ClusterMeters meters) {
    this.seal = seal;
    this.meters = meters;
  }

  Buffer seal(String place, Buffer frame) {
    return seal == null ? frame : Buffer.buffer(seal.seal(place, 0, frame.getBytes()));
  }

  /** Decrypts a frame for a destination. Counts invalid or replayed frames and returns null. */
  @Nullable Buffer open(String place, @Nullable Object frame) {
    try {
      if (!(frame instanceof Buffer bytes)) {
        throw new MalformedFrameException("no bytes");
      }
      return seal == null ? bytes : Buffer.buffer(seal.openOnce(place, bytes.getBytes(), heard));
    } catch (MalformedFrameException e) {
      meters.frameDropped(e.kind());
      return null;
    }
  }

  /** Returns the label that binds a reply to its encrypted request. */
  String answerTo(Buffer question) {
    return seal == null
        ? ""
        : "answer to " + ValueSeal.idOf(question.getBytes(0, ValueSeal.OVERHEAD_BYTES));
  }

  /** Counts an authentic frame that cannot be parsed. */
  void malformed() {
    meters.frameDropped(Kind.MALFORMED);
  }
}
