package io.phial.node.access;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Where else clients of a protocol may go: host:port of other nodes. A hint, never a refusal.
 *
 * @param plain ports without TLS; may be empty
 * @param secure ports inside TLS; may be empty
 */
public record AlternativeEndpoints(List<String> plain, List<String> secure) {
  /** Nobody knows. */
  public static final AlternativeEndpoints NOWHERE = new AlternativeEndpoints(List.of(), List.of());

  /** Copies the lists. */
  public AlternativeEndpoints {
    plain = List.copyOf(plain);
    secure = List.copyOf(secure);
  }

  /** Those for a connection that is, or is not, inside TLS. */
  public List<String> of(boolean isSecure) {
    return isSecure ? secure : plain;
  }

  /**
   * The same in another order for each turn: clients take the first, and must not all go to one.
   *
   * @param turn 0 or more
   */
  public List<String> of(boolean isSecure, int turn) {
    List<String> rotated = new ArrayList<>(of(isSecure));
    Collections.rotate(rotated, -turn);
    return rotated;
  }
}
