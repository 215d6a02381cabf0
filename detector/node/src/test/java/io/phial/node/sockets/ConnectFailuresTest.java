package io.phial.node.sockets;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ConnectTimeoutException;
import io.phial.membership.net.ConnectFailures;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetClient;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectFailuresTest {
  @Test
  void shouldRecogniseATranslatedRefusal() {
    assertThat(
            List.of(
                new ConnectException("Verbindungsaufbau abgelehnt"),
                new ConnectException(
                    "finishConnect(..) failed with error(-111): Conexión rehusada")))
        .allMatch(ConnectFailures::isRefused);
  }

  @Test
  void shouldNotTakeOtherFailuresForARefusal() {
    assertThat(
            List.of(
                new ConnectTimeoutException("connection timed out: refused.example"),
                new NoRouteToHostException(),
                new ConnectException("connect(..) failed with error(-99): Cannot assign address")))
        .noneMatch(ConnectFailures::isRefused);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldRecogniseARealRefusal(boolean nativeTransport) {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(nativeTransport));
    NetClient client = vertx.createNetClient();
    try {
      Throwable cause =
          client
              .connect(1, "127.0.0.1")
              .transform(result -> Future.succeededFuture(result.cause()))
              .await();
      assertThat(cause).matches(ConnectFailures::isRefused);
    } finally {
      client.close().await();
      vertx.close().await();
    }
  }
}
