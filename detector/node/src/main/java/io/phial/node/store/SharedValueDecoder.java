package io.phial.node.store;

import io.phial.common.MalformedFrameException;
import io.phial.core.placement.View;
import io.phial.core.placement.ViewCodec;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.ClientRecordCodec;
import io.phial.core.saved.MalformedRecordException;

/** Decodes values from other nodes. Malformed input throws {@link IllegalArgumentException}. */
public final class SharedValueDecoder {
  private SharedValueDecoder() {}

  /** Decodes a view. */
  public static View decodeView(byte[] bytes) {
    try {
      return ViewCodec.decode(bytes);
    } catch (MalformedFrameException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Decodes a client record. */
  public static ClientRecord decode(byte[] bytes) {
    try {
      return ClientRecordCodec.decode(bytes);
    } catch (MalformedRecordException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
