package io.phial.node.ingress;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The addresses (host:port) of other nodes that the clients of a protocol can use. They are only a
 * hint.
 *
 * @param plain addresses without TLS; may be empty
 * @param secure addresses with TLS; may be empty
 */
public record AlternativeEndpoints(List<String> plain, List<String> secure) {
  /** No alternatives are known. */
  public static final AlternativeEndpoints NOWHERE = new AlternativeEndpoints(List.of(), List.of());

  /** Copies the lists. */
  public AlternativeEndpoints {
    plain = List.copyOf(plain);
    secure = List.copyOf(secure);
  }

  /**
   * Returns the TLS or the plain addresses in rotated order. Clients pick the first, so rotating
   * spreads them across nodes.
   *
   * @param turn how many positions to rotate, 0 or more
   */
  public List<String> of(boolean isSecure, int turn) {
    List<String> rotated = new ArrayList<>(isSecure ? secure : plain);
    Collections.rotate(rotated, -turn);
    return rotated;
  }
}
