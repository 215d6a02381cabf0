package io.phial.node.config;

/** Identifies an invalid list item, so that the error need not quote the whole list. */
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
