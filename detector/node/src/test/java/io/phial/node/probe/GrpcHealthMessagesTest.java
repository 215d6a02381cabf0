package io.phial.node.probe;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.phial.testkit.Fuzz;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;

class GrpcHealthMessagesTest {
  private static byte[] response(int status) {
    return HealthCheckResponse.newBuilder().setStatusValue(status).build().toByteArray();
  }

  @Property
  void shouldWriteWhatGrpcJavaReads(@ForAll @StringLength(max = 300) String service)
      throws Exception {
    String valid = new String(service.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    byte[] request = GrpcHealthMessages.request(valid).getBytes();
    assertThat(HealthCheckRequest.parseFrom(request).getService()).isEqualTo(valid);
  }

  @Property
  void shouldNameTheStatusAsGrpcJavaDoes(@ForAll @IntRange(max = 300) int status) throws Exception {
    ServingStatus known = ServingStatus.forNumber(status);
    assertThat(GrpcHealthMessages.status(Buffer.buffer(response(status))))
        .isEqualTo(known == null ? "" + status : known.name());
  }

  @Property(tries = 20_000)
  void shouldReadAResponseOrRefuseIt(@ForAll long seed) {
    Fuzz.check(
        new Fuzz(seed).bytes(List.of(response(ServingStatus.SERVING_VALUE))),
        bytes -> GrpcHealthMessages.status(Buffer.buffer(bytes)),
        InvalidProtocolBufferException.class);
  }
}
