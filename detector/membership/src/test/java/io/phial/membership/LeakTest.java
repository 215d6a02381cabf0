package io.phial.membership;

import static io.phial.membership.net.Fixtures.await;
import static io.phial.membership.net.Fixtures.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.phial.testkit.Ports;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Java counts open files only on Unix")
class LeakTest {
  private static final int AT_ONCE = 5;

  /** The seed's own threads and connections come and go. A leak would be a hundred. */
  private static final int SLACK = 10;

  private static final long SLACK_BYTES = 4 << 20;

  @Test
  void shouldLeakNothingInAHundredJoins() throws Exception {
    Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    int first = Ports.freePorts(AT_ONCE + 1);
    try {
      Membership seed = await(VertxMembership.join(vertx, options(first, first)));
      joinAndClose(vertx, first);
      long threads = threads();
      long files = files();
      long bytes = directBytes();
      for (int i = 0; i < 100 / AT_ONCE; i++) {
        joinAndClose(vertx, first);
      }
      assertThat(seed.members()).hasSize(AT_ONCE + 1);
      until("the verticles to go", () -> vertx.deploymentIDs().size() == 1);
      until("the threads to end", () -> threads() <= threads + SLACK);
      until("the sockets to close", () -> files() <= files + SLACK);
      until("the buffers to be freed", () -> directBytes() <= bytes + SLACK_BYTES);
    } finally {
      await(vertx.close());
    }
  }

  private static MembershipOptions options(int port, int seed) {
    return new MembershipOptions()
        .setKey(MembershipTest.KEY)
        .setPort(port)
        .addSeed("127.0.0.1:" + seed);
  }

  /** The same ports again and again, with and without the application's Vert.x. */
  private static void joinAndClose(Vertx vertx, int seed) throws Exception {
    List<Future<Void>> closed =
        IntStream.rangeClosed(1, AT_ONCE)
            .mapToObj(i ->
                i % 2 == 0
                    ? Future.fromCompletionStage(Membership.join(options(seed + i, seed)))
                    : VertxMembership.join(vertx, options(seed + i, seed)))
            .map(joined -> joined.compose(member -> Future.fromCompletionStage(member.close())))
            .toList();
    await(Future.all(closed));
  }

  private static long threads() {
    return ManagementFactory.getThreadMXBean().getThreadCount();
  }

  private static long files() {
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return system.getOpenFileDescriptorCount();
  }

  private static long directBytes() {
    System.gc();
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }
}
