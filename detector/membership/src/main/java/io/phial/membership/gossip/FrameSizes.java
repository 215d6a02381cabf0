package io.phial.membership.gossip;

/**
 * Frame sizes on the network, in bytes. Shared by the forecast, the bandwidth budget and the
 * simulator.
 */
public final class FrameSizes {
  /** IPv4 and UDP headers of one datagram. */
  public static final int DATAGRAM_HEADERS = 20 + 8;

  /**
   * Maximum overhead of AES-GCM compared with a plain frame: key id 1, salt 8, counter up to 5, tag
   * 12, minus the 4-byte checksum.
   */
  public static final int SEALING = 1 + 8 + 5 + 12 - 4;

  /** Total overhead of a datagram beyond the frame's plain encoding. */
  public static final int AROUND_DATAGRAM = DATAGRAM_HEADERS + SEALING;

  /**
   * Overhead of a single-frame connection: seven 40-byte segment headers, the length prefix and
   * encryption.
   */
  public static final int AROUND_STREAM = 7 * 40 + 4 + SEALING;

  /** A plain short beat with an echo and no rumours. */
  public static final int BEAT = 17;

  /** A plain short beat with no echo and no rumours. */
  public static final int BEAT_WITHOUT_ECHO = 14;

  /** An echo of a node with a short id, in its plain encoding. */
  public static final int ECHO = 23;

  private FrameSizes() {}
}
