package io.phial.core.record;

/** Thrown when bytes are not a valid {@link ClientRecord}. */
public final class MalformedRecordException extends Exception {
  MalformedRecordException(String message) {
    super(message);
  }
}
