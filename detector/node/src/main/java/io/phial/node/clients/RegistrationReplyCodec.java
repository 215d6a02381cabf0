package io.phial.node.clients;

import io.phial.node.access.BeatSink.Registration;
import io.vertx.core.buffer.Buffer;

/** Encodes and decodes registration replies between nodes. */
final class RegistrationReplyCodec {
  private RegistrationReplyCodec() {}

  static Buffer encode(Registration registration) {
    if (registration instanceof Registration.Accepted accepted) {
      Buffer answer = Buffer.buffer().appendByte((byte) 1).appendInt(accepted.session());
      // Older versions read only the session.
      return accepted.intervalMillis() == 0 ? answer : answer.appendInt(accepted.intervalMillis());
    }
    Registration.Refused refused = (Registration.Refused) registration;
    return Buffer.buffer()
        .appendByte((byte) 0)
        .appendInt(refused.retryAfterMillis())
        .appendString(refused.reason());
  }

  static Registration decode(Buffer answer) {
    if (answer.length() < 5) {
      throw new IllegalArgumentException(
          "registration answer must be 5 bytes or more, was " + answer.length());
    }
    int number = answer.getInt(1);
    if (answer.getByte(0) != 1) {
      return new Registration.Refused(answer.getString(5, answer.length()), number);
    }
    return new Registration.Accepted(number, answer.length() < 9 ? 0 : answer.getInt(5));
  }
}
