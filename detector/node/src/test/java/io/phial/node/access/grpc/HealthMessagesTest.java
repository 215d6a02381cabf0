package io.phial.node.access.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.phial.testkit.Fuzz;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.StringLength;

class HealthMessagesTest {
  @Property
  void shouldReadWhatItWrote(@ForAll @StringLength(max = 300) String service) throws Exception {
    String valid =
        new String(
            service.getBytes(java.nio.charset.StandardCharsets.UTF_8),
            java.nio.charset.StandardCharsets.UTF_8);
    assertThat(HealthMessages.serviceOf(HealthMessages.request(valid))).isEqualTo(valid);
  }

  @Property
  void shouldReadEachStatus(@ForAll ServingStatus serving) throws Exception {
    assertThat(HealthMessages.statusOf(HealthMessages.response(serving))).isEqualTo(serving);
  }

  /** Covers untrusted requests and responses from probe targets. */
  @Property(tries = 20_000)
  void shouldReadMessagesOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of(
            HealthMessages.request("client/sensor-1").getBytes(),
            HealthMessages.response(ServingStatus.SERVING).getBytes());
    byte[] harmful = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        harmful,
        bytes -> HealthMessages.request(HealthMessages.serviceOf(Buffer.buffer(bytes))),
        InvalidProtocolBufferException.class);
    Fuzz.check(
        harmful,
        bytes -> HealthMessages.response(HealthMessages.statusOf(Buffer.buffer(bytes))),
        InvalidProtocolBufferException.class);
  }
}
