package io.phial.chaos.claim;

/**
 * A statement about Phial with a measurable bound.
 *
 * @param area the part it belongs to
 * @param text the name, which must make sense alone and be unique in its area
 * @param bound what the measured number must respect
 * @param unit of the bound and of the measured number, for example {@code ms}
 */
public record Claim(String area, String text, Bound bound, String unit) {
  /** Rejects a blank area or name. */
  public Claim {
    if (area.isBlank()) {
      throw new IllegalArgumentException("area must not be blank");
    }
    if (text.isBlank()) {
      throw new IllegalArgumentException("text must not be blank");
    }
  }
}
