package io.phial.node.outbound;

import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class CachingResolverTest {
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final AtomicInteger lookups = new AtomicInteger();
  private volatile String answer = "10.0.0.1";
  private final CachingResolver names = new CachingResolver(this::lookUp);

  @AfterEach
  void stop() {
    end.complete(null);
  }

  private InetAddress[] lookUp(String name) throws UnknownHostException {
    String now = answer;
    lookups.incrementAndGet();
    if (now.equals("hang")) {
      end.join();
    }
    if (!now.startsWith("10.")) {
      throw new UnknownHostException(name + ": " + now);
    }
    return InetAddress.getAllByName(now);
  }

  private String resolve(String name) {
    return names.resolve(name, 2_000).join().get(0).getHostAddress();
  }

  @Test
  void shouldFollowANameThatMoves() throws Exception {
    assertThat(resolve("chat")).isEqualTo("10.0.0.1");
    answer = "10.0.0.2";
    until("the new address", () -> resolve("chat").equals("10.0.0.2"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"hang", "Temporary failure in name resolution"})
  void shouldKeepTheLastAddressWhileTheNameServerIsAway(String fault) throws Exception {
    resolve("web");
    answer = fault;

    until("a lookup", () -> !resolve("web").isEmpty() && lookups.get() > 1);

    assertThat(resolve("web")).isEqualTo("10.0.0.1");
    assertThatThrownBy(() -> resolve("new"))
        .hasCauseInstanceOf(CachingResolver.NoAnswerException.class);
  }

  @Test
  void shouldForgetANameThatWasRemoved() throws Exception {
    resolve("web");
    answer = "Name or service not known";

    until("a failure", () -> names.resolve("web", 2_000).handle((found, e) -> e != null).join());
  }
}
