package io.phial.node.access.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.access.Await;
import io.phial.node.access.FakeFeed;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a server limited to four connections, using grpc-java. */
@Timeout(60)
class GrpcHealthServerTest {
  private static final int CONNECTIONS_MAX = 4;
  private static final int WATCHES_MAX = 150;

  private final Vertx vertx = Vertx.vertx();
  private final FakeFeed feed = new FakeFeed();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<Throwable> unhandled = new CopyOnWriteArrayList<>();
  private GrpcHealthServer ingress;

  @BeforeEach
  void start() throws Exception {
    vertx.exceptionHandler(unhandled::add);
    ingress =
        new GrpcHealthServer(
            vertx,
            new GrpcOptions(
                "127.0.0.1", 0, ClientProtocolSettings.OFF, CONNECTIONS_MAX, WATCHES_MAX),
            ServerSocketSetup.plain(),
            Authenticator.OPEN,
            feed,
            meters);
    Await.completed(ingress.start());
  }

  @AfterEach
  void stop() throws Exception {
    for (ManagedChannel channel : channels) {
      channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
    }
    Await.completed(ingress.stop());
    Await.completed(vertx.close());
  }

  /** A client with a connection of its own. */
  private HealthGrpc.HealthBlockingStub client() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", ingress.port()).usePlaintext().build();
    channels.add(channel);
    return HealthGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  private static HealthCheckRequest request(String service) {
    return HealthCheckRequest.newBuilder().setService(service).build();
  }

  private static ServingStatus check(HealthGrpc.HealthBlockingStub client) {
    return client.check(request("")).getStatus();
  }

  @Test
  void shouldAnswerNewcomersWhileIdleConnectionsStand() {
    for (int i = 0; i < 3 * CONNECTIONS_MAX; i++) {
      assertThat(check(client())).isEqualTo(ServingStatus.SERVING);
    }
  }

  @Test
  void shouldNotTakeTheSilenceOfANodeForAnAnswer() {
    feed.set("a", "ALIVE");
    feed.partial(true);
    HealthGrpc.HealthBlockingStub client = client();
    Iterator<HealthCheckResponse> one = client.watch(request("client/a"));
    Iterator<HealthCheckResponse> group = client.watch(request("group/a"));
    assertThat(one.next().getStatus()).isEqualTo(ServingStatus.UNKNOWN);
    assertThat(group.next().getStatus()).isEqualTo(ServingStatus.UNKNOWN);
    assertThatThrownBy(() -> client.check(request("client/a"))).hasMessageContaining("UNAVAILABLE");
    feed.partial(false);
    assertThat(one.next().getStatus()).as("without an event").isEqualTo(ServingStatus.SERVING);
    assertThat(group.next().getStatus()).as("without an event").isEqualTo(ServingStatus.SERVING);
    feed.partial(true);
    feed.set("a", "DEAD");
    feed.partial(false);
    assertThat(group.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
  }

  @Test
  void shouldTellWhenTheNodeIsReadyAndWhenNotAnyMore() {
    feed.isReady = false;
    Iterator<HealthCheckResponse> node = client().watch(request(""));
    assertThat(node.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    feed.isReady = true;
    assertThat(node.next().getStatus()).isEqualTo(ServingStatus.SERVING);
    feed.isReady = false;
    assertThat(node.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
  }

  @Test
  void shouldAnswerOnAConnectionWithAllWatches() {
    HealthGrpc.HealthBlockingStub client = client();
    List<Iterator<HealthCheckResponse>> watches = new ArrayList<>();
    for (int i = 0; i < WATCHES_MAX; i++) {
      watches.add(client.watch(request("client/a")));
    }
    for (Iterator<HealthCheckResponse> watch : watches) {
      assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
    }
    assertThat(check(client)).isEqualTo(ServingStatus.SERVING);
    assertThatThrownBy(() -> client.watch(request("client/a")).next())
        .hasMessageContaining("RESOURCE_EXHAUSTED");
  }

  @Test
  void shouldForgetRequestsThatNeverEnd() throws Exception {
    HttpClientAgent breaking =
        vertx.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
    HttpConnectOptions to = new HttpConnectOptions().setHost("127.0.0.1").setPort(ingress.port());
    RequestOptions begin =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setURI(HealthMessages.PATH + "Check")
            .putHeader("content-type", "application/grpc");
    // Enough requests to exceed the limit if they leaked.
    for (int i = 0; i < 45; i++) {
      HttpClientConnection connection = Await.completed(breaking.connect(to));
      for (int j = 0; j < 100; j++) {
        HttpClientRequest request = Await.completed(connection.request(begin));
        request.exceptionHandler(ended -> {});
        Await.completed(request.setChunked(true).write("part"));
        if (j % 2 == 0) {
          Await.completed(request.reset());
        }
      }
      Await.completed(connection.close());
    }
    assertThat(check(client())).isEqualTo(ServingStatus.SERVING);
  }

  @Test
  void shouldRefuseMalformedCallsWithoutExceptions() throws Exception {
    HttpClientAgent raw =
        vertx.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
    // Empty, cut off, compressed, two messages, trailing byte, huge length, not protobuf.
    for (String body :
        List.of(
            "",
            "0000",
            "0100000000",
            "00".repeat(10),
            "00".repeat(6),
            "00ffffffff",
            "00000000010a")) {
      assertThat(status(raw, "Check", body)).as(body).isEqualTo("3");
    }
    assertThat(status(raw, "Check", "00".repeat(50_000))).isEqualTo("8");
    assertThat(status(raw, "Check", "01" + "00".repeat(50_000))).isEqualTo("8");
    assertThat(status(raw, "Other", "00".repeat(5))).isEqualTo("12");
    assertThat(meters.counter("phial_grpc_malformed").count()).isEqualTo(9);
    assertThat(check(client())).isEqualTo(ServingStatus.SERVING);
    assertThat(unhandled).isEmpty();
  }

  private String status(HttpClientAgent raw, String method, String hex) throws Exception {
    Buffer body = Buffer.buffer(HexFormat.of().parseHex(hex));
    HttpClientResponse response =
        Await.completed(
            raw.request(HttpMethod.POST, ingress.port(), "127.0.0.1", HealthMessages.PATH + method)
                .compose(
                    request -> request.putHeader("content-type", "application/grpc").send(body)));
    return response.getHeader("grpc-status");
  }

  @Test
  void shouldEndWatchesAsUnavailableWhenStopped() throws Exception {
    Iterator<HealthCheckResponse> watch = client().watch(request(""));
    assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVING);
    Await.completed(ingress.stop());
    assertThatThrownBy(watch::next).hasMessage("UNAVAILABLE");
  }

  @Test
  void shouldKeepRoomBesideWatches() {
    List<Iterator<HealthCheckResponse>> watches = new ArrayList<>();
    for (int i = 1; i < CONNECTIONS_MAX; i++) {
      Iterator<HealthCheckResponse> watch = client().watch(request("client/a"));
      assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
      watches.add(watch);
    }
    HealthGrpc.HealthBlockingStub last = client();
    assertThatThrownBy(() -> last.watch(request("client/a")).next())
        .hasMessageContaining("RESOURCE_EXHAUSTED");
    for (int i = 0; i < 3; i++) {
      assertThat(check(client())).isEqualTo(ServingStatus.SERVING);
    }
    feed.set("a", "ALIVE");
    for (Iterator<HealthCheckResponse> watch : watches) {
      assertThat(watch.next().getStatus()).as("nobody cut it").isEqualTo(ServingStatus.SERVING);
    }
  }

  @Test
  void shouldNotCountAGroupWhoseNameOnlyBeginsTheSame() {
    feed.set("eu/db-old/0", "ALIVE");
    Iterator<HealthCheckResponse> group = client().watch(request("group/eu/db"));
    assertThat(group.next().getStatus()).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
    feed.set("eu/db/0", "LEFT");
    assertThat(group.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
  }
}
