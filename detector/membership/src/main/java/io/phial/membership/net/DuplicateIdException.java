package io.phial.membership.net;

/** Another running member already has the id with which this one wants to join. */
public final class DuplicateIdException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  DuplicateIdException(String message) {
    super(message);
  }
}
