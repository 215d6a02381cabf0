package io.phial.chaos.simulator;

/** Frame sizes on the network, in bytes. */
final class FrameSizes {
  /** IPv4 and UDP headers of one datagram. */
  static final int DATAGRAM_HEADERS = 20 + 8;

  /**
   * Maximum overhead of AES-GCM compared with a plain frame: key id 1, salt 8, counter up to 5, tag
   * 12, minus the 4-byte checksum.
   */
  static final int SEALING = 1 + 8 + 5 + 12 - 4;

  /** Total overhead of a datagram beyond the frame's plain encoding. */
  static final int AROUND_DATAGRAM = DATAGRAM_HEADERS + SEALING;

  /**
   * Overhead of a single-frame connection: seven 40-byte segment headers, the length prefix and
   * encryption.
   */
  static final int AROUND_STREAM = 7 * 40 + 4 + SEALING;

  private FrameSizes() {}
}
