package io.phial.node.config;

/** Identifies an invalid list item, so that the error need not quote the whole list. */
final class InvalidListItemException extends IllegalArgumentException {
  private final String part;
  private final int number;

  InvalidListItemException(String part, int number, Throwable cause) {
    super(cause);
    this.part = part;
    this.number = number;
  }

  int number() {
    return number;
  }

  String part() {
    return part;
  }
}
