package io.phial.membership.wire;

import io.phial.common.MalformedFrameException;
import java.nio.ByteBuffer;

/**
 * Protects a frame's body. The header stays unencrypted but is covered by the integrity check.
 * Implementations need not be thread-safe: use one seal per codec and one codec per event loop.
 */
public interface FrameSeal {
  /** The seal's kind, 0 to 15, as written in the frame header. */
  int kind();

  /**
   * Writes the seal's header at the buffer's position, before the body.
   *
   * @throws java.nio.BufferOverflowException when the buffer has no room for it
   */
  void begin(ByteBuffer frame);

  /**
   * Seals in place the body that ends at the buffer's position.
   *
   * @param frameStart index of the first header byte
   * @param bodyStart index of the first body byte, right after {@link #begin}
   * @throws java.nio.BufferOverflowException when the buffer has no room for the overhead
   */
  void seal(ByteBuffer frame, int frameStart, int bodyStart);

  /**
   * Verifies and unwraps the bytes from {@code sealStart} to the buffer's limit.
   *
   * @param sealStart index of the first byte that {@link #begin} wrote
   * @return the plain body, valid until the next call
   * @throws MalformedFrameException if the frame is corrupt, foreign or replayed
   */
  ByteBuffer open(ByteBuffer frame, int frameStart, int sealStart) throws MalformedFrameException;
}
