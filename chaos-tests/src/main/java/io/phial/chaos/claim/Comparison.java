package io.phial.chaos.claim;

/** How a measured number relates to its bound when the claim holds. */
public enum Comparison {
  /** The smaller the better. */
  AT_MOST("<="),
  /** The larger the better. */
  AT_LEAST(">="),
  /** The value must equal the bound. */
  EXACTLY("=");

  private final String sign;

  Comparison(String sign) {
    this.sign = sign;
  }

  /** The sign as printed. */
  public String sign() {
    return sign;
  }
}
