package io.phial.node.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.phial.node.config.Expectation;
import io.phial.node.config.OutboundSettings;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class GrpcJavaServerTest {
  private final Vertx vertx = Vertx.vertx();
  private final ProbeExecutor calls = new ProbeExecutor(vertx, new ProbeAllowList(true, List.of()));
  private final HealthStatusManager health = new HealthStatusManager();
  private final List<Server> servers = new ArrayList<>();
  private final AtomicLong expiryMillis = new AtomicLong();
  private Authority authority;

  @BeforeEach
  void trust(@TempDir Path dir) throws Exception {
    authority = new Authority(dir);
    authority.issue("root", "root", -9, 900, Authority.CA);
    String trusted = authority.trust("root").toString();
    Outbound.of(vertx).configure(new OutboundSettings(null, null, List.of(), trusted));
    health.setStatus("orders", ServingStatus.SERVING);
    health.setStatus("stock", ServingStatus.NOT_SERVING);
  }

  @AfterEach
  void stop() throws Exception {
    servers.forEach(Server::shutdownNow);
    Await.completed(vertx.close());
  }

  @Test
  void shouldNameTheStatusWithAndWithoutTls() throws Exception {
    String plain = "grpc://" + start(builder().addService(health.getHealthService()));
    for (String url : List.of(plain, withTls("site", "root", 30, "127.0.0.1"))) {
      assertThat(call(url)).isEqualTo(ProbeResult.PASSED);
      assertThat(call(url + "/orders")).isEqualTo(ProbeResult.PASSED);
      assertThat(call(url + "/stock").cause()).isEqualTo("the health status is NOT_SERVING");
      assertThat(call(url + "/typo").cause()).startsWith("gRPC status NOT_FOUND");
    }
    assertThat(expiryMillis)
        .hasValue(authority.read("site").getNotAfter().toInstant().toEpochMilli());
    assertThat(call("grpc://" + start(builder())).cause()).startsWith("gRPC status UNIMPLEMENTED");
    assertThat(call(plain.replace("grpc:", "grpcs:"))).isNotEqualTo(ProbeResult.PASSED);
  }

  @Test
  void shouldVerifyTheCertificate() throws Exception {
    assertThat(call(withTls("own", "own", 30, "127.0.0.1")).cause()).contains("certificate");
    assertThat(call(withTls("other", "root", 30, "127.0.0.9")).cause()).contains("another name");
    assertThat(call(withTls("old", "root", -1, "127.0.0.1")).cause()).contains("expired");
  }

  private String withTls(String name, String issuer, int days, String address) throws Exception {
    authority.issue(name, issuer, -9, days, "subjectAltName=IP:" + address);
    Path certificate = authority.dir.resolve(name + ".pem");
    Path key = authority.dir.resolve(name + ".key");
    return "grpcs://"
        + start(
            builder()
                .useTransportSecurity(certificate.toFile(), key.toFile())
                .addService(health.getHealthService()));
  }

  private static NettyServerBuilder builder() {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private String start(NettyServerBuilder builder) throws Exception {
    servers.add(builder.build().start());
    return "127.0.0.1:" + servers.getLast().getPort();
  }

  private ProbeResult call(String url) throws Exception {
    var options = Map.of("url", url, "interval", "1m", "timeout", "20s");
    return Await.completed(
        calls.call("", Expectation.of("app", options).probe(), first -> first, expiryMillis::set));
  }
}
