package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.phial.node.access.Await;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads over gRPC from a protected node that knows {@code shop/1} and {@code bank/1}. */
@Timeout(90)
class GrpcRightsTest {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final TokenIssuer SPARE = TokenIssuer.generate();
  private static final long HOUR = 3_600_000;
  @TempDir static Path directory;
  private static PhialNode node;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() throws Exception {
    int port = NodeFixture.freePort();
    Path keys = Files.writeString(directory.resolve("jwks.json"), ISSUER.jwks());
    Path spare = Files.writeString(directory.resolve("spare.json"), SPARE.jwks());
    node =
        new PhialNode(
            NodeFixture.config(
                "n1", Map.of("grpc.port", Integer.toString(port), "auth.jwks", keys + "," + spare)),
            "test");
    NodeFixture.await(node.start());
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    for (String id : List.of("shop/1", "bank/1")) {
      try (Socket job = new Socket(InetAddress.getLoopbackAddress(), node.info().tcp().port())) {
        String lines = "AUTH " + token(HOUR) + "\nHEARTBEAT " + id + " interval=5m grace=5m\n";
        job.getOutputStream().write(lines.getBytes(StandardCharsets.US_ASCII));
      }
      var reader = client(token(HOUR, "*"));
      Await.until(() -> check(reader, "client/" + id), "SERVING");
    }
  }

  @AfterAll
  static void stop() throws Exception {
    channel.shutdownNow();
    NodeFixture.await(node.stop());
  }

  private static String token(long millis, String... read) {
    return ISSUER.issue(
        new Rights(
            "test", List.of("*"), List.of(read), false, System.currentTimeMillis() + millis));
  }

  private static HealthGrpc.HealthBlockingStub client(String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return HealthGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static HealthCheckRequest request(String service) {
    return HealthCheckRequest.newBuilder().setService(service).build();
  }

  private static String check(HealthGrpc.HealthBlockingStub client, String service) {
    try {
      return client.check(request(service)).getStatus().name();
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode().name();
    }
  }

  @Test
  void shouldShowOnlyReadinessWithoutAReadRight() {
    var nobody = HealthGrpc.newBlockingStub(channel);

    assertThat(check(nobody, "")).endsWith("SERVING");
    assertThat(check(nobody, "group/*")).isEqualTo("UNAUTHENTICATED");
    assertThat(check(client("forged"), "group/*")).isEqualTo("UNAUTHENTICATED");
    assertThat(check(client(token(HOUR)), "group/*")).isEqualTo("PERMISSION_DENIED");
  }

  @Test
  void shouldTreatUnreadableClientsAsUnknown() {
    var shop = client(token(HOUR, "shop/"));

    Await.until(() -> check(shop, "group/b*"), "NOT_FOUND");
    assertThat(check(shop, "client/bank/1")).isEqualTo("NOT_FOUND");
    assertThat(check(shop, "client/shop/1")).isEqualTo("SERVING");
    assertThat(check(shop, "group/*")).isEqualTo("SERVING");
    assertThat(shop.watch(request("client/bank/1")).next().getStatus())
        .isEqualTo(ServingStatus.SERVICE_UNKNOWN);
    // These stubs predate List, so its reply arrives as unknown fields.
    var list =
        HealthGrpc.getCheckMethod().toBuilder()
            .setFullMethodName("grpc.health.v1.Health/List")
            .build();
    var reply =
        ClientCalls.blockingUnaryCall(shop.getChannel(), list, shop.getCallOptions(), request(""));
    assertThat(reply.getUnknownFields().toString())
        .contains("client/shop/1")
        .doesNotContain("bank");
  }

  @Test
  void shouldEndAWatchWhenItsSigningKeyIsRemoved() throws Exception {
    var shop =
        client(
            SPARE.issue(
                new Rights(
                    "a", List.of(), List.of("shop/"), false, System.currentTimeMillis() + HOUR)));
    var watch = shop.withDeadlineAfter(30, TimeUnit.SECONDS).watch(request("client/shop/1"));
    assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVING);

    Files.writeString(directory.resolve("spare.json"), ISSUER.jwks());
    // A token of an unknown key makes the node reload its keys at once.
    assertThat(check(client("e30.e30.AA"), "")).isEqualTo("UNAUTHENTICATED");

    assertThatThrownBy(watch::next).hasMessageContaining("UNAUTHENTICATED");
  }

  @Test
  void shouldEndAWatchWhenItsTokenExpires() {
    var watch = client(token(1_200, "shop/")).watch(request("client/shop/1"));

    assertThatThrownBy(() -> watch.forEachRemaining(status -> {}))
        .hasMessageContaining("UNAUTHENTICATED");
  }
}
