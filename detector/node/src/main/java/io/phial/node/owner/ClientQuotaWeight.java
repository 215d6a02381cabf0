package io.phial.node.owner;

import io.netty.buffer.ByteBufUtil;
import io.phial.core.spec.ClientSpec;

/**
 * How much of {@code clients.max} a client takes. Only its names count. Verdicts and payloads have
 * tables with their own bounds, and so have the facts about jobs.
 */
final class ClientQuotaWeight {
  /** The size of an ordinary client, and the least of any. */
  static final int ORDINARY = 16;

  private static final int INCLUDED_BYTES = 48;

  /** Each byte is in the row and in three stored copies. */
  private static final int UNIT_BYTES = 16;

  private ClientQuotaWeight() {}

  static int of(ClientSpec spec) {
    int bytes =
        ByteBufUtil.utf8Bytes(spec.id())
            + spec.zone().length()
            + spec.machine().length()
            + spec.address().length();
    return ORDINARY + Math.max(0, bytes - INCLUDED_BYTES) / UNIT_BYTES;
  }
}
