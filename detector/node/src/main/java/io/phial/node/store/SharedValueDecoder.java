package io.phial.node.store;

import io.phial.common.MalformedFrameException;
import io.phial.core.placement.View;
import io.phial.core.placement.ViewCodec;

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
}
