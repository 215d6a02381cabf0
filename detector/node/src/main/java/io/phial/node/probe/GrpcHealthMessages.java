package io.phial.node.probe;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * Encodes the request and decodes the response of a {@code grpc.health.v1} check. The two messages
 * are too small to need generated code.
 */
final class GrpcHealthMessages {
  static final String CHECK_PATH = "/grpc.health.v1.Health/Check";

  /** The size of the message prefix: a compression flag and the length. */
  static final int PREFIX_BYTES = 5;

  private static final int SERVICE_FIELD = 1;
  private static final int STATUS_FIELD = 1;

  /** {@code ServingStatus}, by number. */
  private static final List<String> STATUSES =
      List.of("UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN");

  private GrpcHealthMessages() {}

  /** A message with its prefix. */
  static Buffer framed(Buffer message) {
    return Buffer.buffer(PREFIX_BYTES + message.length())
        .appendByte((byte) 0)
        .appendInt(message.length())
        .appendBuffer(message);
  }

  /** {@code HealthCheckRequest}. */
  static Buffer request(String service) {
    if (service.isEmpty()) {
      return Buffer.buffer();
    }
    Field name = Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8(service)).build();
    return Buffer.buffer(name.toByteString(SERVICE_FIELD).toByteArray());
  }

  /** Returns the name of the status in a {@code HealthCheckResponse}, or else its number. */
  static String status(Buffer response) throws InvalidProtocolBufferException {
    List<Long> values =
        UnknownFieldSet.parseFrom(response.getBytes()).getField(STATUS_FIELD).getVarintList();
    long number = values.isEmpty() ? 0 : values.getLast();
    return number >= 0 && number < STATUSES.size() ? STATUSES.get((int) number) : "" + number;
  }
}
