package io.phial.node.access.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes the {@code grpc.health.v1} protobuf messages and their five-byte gRPC prefix.
 * They are too few and too small to need generated code.
 */
final class HealthMessages {
  /** The path of the service. */
  static final String PATH = "/grpc.health.v1.Health/";

  /** The size of the message prefix: a compression flag and the length. */
  static final int PREFIX_BYTES = 5;

  private HealthMessages() {}

  /** A message with its prefix. */
  static Buffer framed(Buffer message) {
    return Buffer.buffer(PREFIX_BYTES + message.length())
        .appendByte((byte) 0)
        .appendInt(message.length())
        .appendBuffer(message);
  }

  /** {@code HealthCheckRequest}. */
  static Buffer request(String service) {
    return service.isEmpty() ? Buffer.buffer() : field(1, Buffer.buffer(service));
  }

  /** {@code HealthCheckResponse}. */
  static Buffer response(ServingStatus status) {
    // A field that has its default value is not written.
    return status == ServingStatus.UNKNOWN
        ? Buffer.buffer()
        : field(1, Field.newBuilder().addVarint(status.code()));
  }

  /** {@code HealthListResponse}. */
  static Buffer list(Map<String, ServingStatus> statuses) {
    Buffer all = Buffer.buffer();
    statuses.forEach(
        (service, status) -> {
          Buffer entry = field(1, Buffer.buffer(service)).appendBuffer(field(2, response(status)));
          all.appendBuffer(field(1, entry));
        });
    return all;
  }

  private static Buffer field(int number, Buffer value) {
    return field(
        number, Field.newBuilder().addLengthDelimited(ByteString.copyFrom(value.getBytes())));
  }

  private static Buffer field(int number, Field.Builder value) {
    return Buffer.buffer(value.build().toByteString(number).toByteArray());
  }

  /** Returns the service name in a {@code HealthCheckRequest}, or an empty string. */
  static String serviceOf(Buffer message) throws InvalidProtocolBufferException {
    List<ByteString> values = firstField(message).getLengthDelimitedList();
    return values.isEmpty() ? "" : values.get(values.size() - 1).toStringUtf8();
  }

  /** The status of a {@code HealthCheckResponse}. */
  static ServingStatus statusOf(Buffer message) throws InvalidProtocolBufferException {
    List<Long> values = firstField(message).getVarintList();
    return values.isEmpty()
        ? ServingStatus.UNKNOWN
        : ServingStatus.of(values.get(values.size() - 1));
  }

  private static Field firstField(Buffer message) throws InvalidProtocolBufferException {
    return UnknownFieldSet.parseFrom(message.getBytes()).getField(1);
  }
}
