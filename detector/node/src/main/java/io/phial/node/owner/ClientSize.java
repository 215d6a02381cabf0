package io.phial.node.owner;

import io.netty.buffer.ByteBufUtil;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Cron;
import io.phial.core.registry.PastVerdict;

/**
 * How much of {@code clients.max} a client takes. That follows from its record, because the three
 * copies of the record are most of its memory. Payloads have a table with its own bound.
 */
final class ClientSize {
  /** The size of an ordinary client, and the least of any. */
  static final int ORDINARY = 16;

  private static final int UNIT_BYTES = 32;

  /** The text that an ordinary client may have. */
  private static final int INCLUDED_BYTES = 128;

  /** A third of the memory of an object that only the owner keeps. */
  private static final int OBJECT_BYTES = 64;

  private static final int VERDICT_BYTES = 12;

  private ClientSize() {}

  static int of(ClientSpec spec) {
    return units(bytes(spec));
  }

  static int of(ClientRecord record) {
    int bytes = bytes(record.spec()) + record.log().length;
    PastVerdict past = record.last();
    if (past != null) {
      bytes += VERDICT_BYTES + ByteBufUtil.utf8Bytes(past.reason());
    }
    return units(bytes);
  }

  private static int bytes(ClientSpec spec) {
    Cron cron = spec.cron();
    // The id is also the record's key.
    return 2 * ByteBufUtil.utf8Bytes(spec.id())
        + spec.zone().length()
        + spec.machine().length()
        + (spec.isJob() ? OBJECT_BYTES : 0)
        + (cron == null ? 0 : OBJECT_BYTES + cron.expression().length() + cron.zone().length());
  }

  private static int units(int bytes) {
    return ORDINARY + Math.max(0, bytes - INCLUDED_BYTES) / UNIT_BYTES;
  }
}
