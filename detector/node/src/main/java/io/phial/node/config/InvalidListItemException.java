package io.phial.node.config;

/** One part of a list cannot be used; people are shown that part instead of the whole list. */
final class InvalidListItemException extends IllegalArgumentException {
  private final String part;

  InvalidListItemException(String part, Throwable cause) {
    super(cause);
    this.part = part;
  }

  String part() {
    return part;
  }
}
