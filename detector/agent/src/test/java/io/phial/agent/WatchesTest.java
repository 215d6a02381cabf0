package io.phial.agent;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.agent.WatchResult.State;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class WatchesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @TempDir private Path proc;

  private void process(int pid, String comm, String cmdline, String state, long start)
      throws IOException {
    Path dir = Files.createDirectories(proc.resolve(Integer.toString(pid)));
    Files.writeString(dir.resolve("comm"), comm + "\n");
    Files.writeString(dir.resolve("cmdline"), cmdline.replace(' ', '\0') + "\0");
    Files.writeString(
        dir.resolve("stat"),
        pid + " (" + comm + ") " + state + " 0".repeat(18) + " " + start + " 0 0\n");
  }

  private void end(int pid) throws IOException {
    // As in the kernel, a file that is still open gives nothing any more.
    Files.writeString(proc.resolve(pid + "/stat"), "");
    for (String file : new String[] {"comm", "cmdline", "stat"}) {
      Files.delete(proc.resolve(Integer.toString(pid)).resolve(file));
    }
  }

  @Test
  void shouldFindTheOldestProcessOfTheName() throws IOException {
    ProcessWatch watch = new ProcessWatch(proc, "orders.jar", 2);
    assertThat(watch.look().state()).isEqualTo(State.ABSENT);
    process(2, "java", "java -jar /opt/orders.jar", "S", 1);
    process(30, "java", "java -jar /app/orders.jar", "S", 500);
    process(31, "wo) rker", "/app/orders.jar --child", "S", 400);
    process(32, "java", "java -jar /app/other.jar", "S", 300);
    assertThat(watch.look()).isEqualTo(WatchResult.alive("process 31", 400));
    end(30);
    assertThat(watch.glance().state()).isEqualTo(State.ALIVE);
    end(31);
    assertThat(watch.glance().state()).isEqualTo(State.GONE);
    assertThat(watch.glance().state()).isEqualTo(State.ABSENT);
  }

  @Test
  void shouldFindANameWithAnyLetters() throws IOException {
    process(7, "python3", "python3 /srv/größe.py", "S", 100);
    assertThat(new ProcessWatch(proc, "größe.py", 9).look().state()).isEqualTo(State.ALIVE);
  }

  @Test
  void shouldNotTakeWhoWatchesTheProgramForIt() throws IOException {
    ProcessWatch watch = new ProcessWatch(proc, "app", 9);
    process(7, "java", "java -jar phial.jar agent -- --process app", "S", 100);
    process(8, "java", "java -jar phial-agent.jar --process=/app", "S", 101);
    assertThat(watch.look().state()).isEqualTo(State.ABSENT);
    process(10, "app", "/opt/app --process other", "S", 102);
    assertThat(watch.look()).isEqualTo(WatchResult.alive("process 10", 102));
  }

  @Test
  void shouldTellReusedNumbersZombiesAndStoppedProcesses() throws IOException {
    ProcessWatch watch = new ProcessWatch(proc, "app", 1);
    process(7, "app", "app", "R", 100);
    assertThat(watch.look().state()).isEqualTo(State.ALIVE);
    process(7, "app", "app", "T", 100);
    assertThat(watch.look().state()).isEqualTo(State.SILENT);
    process(7, "app", "app", "S", 101);
    assertThat(watch.look().state()).isEqualTo(State.GONE);
    assertThat(watch.look()).isEqualTo(WatchResult.alive("process 7", 101));
    process(7, "app", "app", "Z", 101);
    assertThat(watch.look().state()).isEqualTo(State.GONE);
    assertThat(watch.look().state()).isEqualTo(State.ABSENT);
  }

  @Test
  void shouldReadTheStatusOfAnAnswer() throws IOException {
    int[] status = {200};
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 8);
    server.createContext(
        "/health",
        exchange -> {
          exchange.sendResponseHeaders(status[0], -1);
          exchange.close();
        });
    server.start();
    int port = server.getAddress().getPort();
    PortWatch http = new PortWatch(port, "/health", TIMEOUT, true, PodProbe.NONE);
    PortWatch tcp = new PortWatch(port, null, TIMEOUT, false, PodProbe.NONE);
    assertThat(http.look()).isEqualTo(WatchResult.alive("port " + port + " answers 200", 0));
    assertThat(tcp.look().state()).isEqualTo(State.ALIVE);
    status[0] = 503;
    assertThat(http.look()).isEqualTo(WatchResult.silent("port " + port + " answers 503"));
    server.stop(0);
    assertThat(http.look().state()).isEqualTo(State.GONE);
    assertThat(http.look().state()).isEqualTo(State.ABSENT);
    assertThat(tcp.look().state()).isEqualTo(State.SILENT);
  }

  @Test
  void shouldCallAPortSilentThatTakesConnectionsAndSaysNothing() throws IOException {
    try (ServerSocket hung = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      PortWatch http =
          new PortWatch(hung.getLocalPort(), "/", Duration.ofMillis(50), true, PodProbe.NONE);
      PortWatch tcp = new PortWatch(hung.getLocalPort(), null, TIMEOUT, true, PodProbe.NONE);
      assertThat(http.look().state()).isEqualTo(State.SILENT);
      assertThat(tcp.look().state()).isEqualTo(State.ALIVE);
    }
  }

  @Test
  void shouldBeAbsentWhileNobodyListened() throws IOException {
    int port = freePort();
    PortWatch watch = new PortWatch(port, null, TIMEOUT, true, PodProbe.NONE);
    assertThat(watch.look().state()).isEqualTo(State.ABSENT);
  }

  private WatchResult afterTheOldProcessExits() throws IOException {
    Files.writeString(proc.resolve("uptime"), "9000.00 1.00\n");
    process(7, "app", "app", "S", 100);
    ProcessWatch watch = new ProcessWatch(proc, "app", 1);
    assertThat(watch.look().birth()).isEqualTo(100);
    end(7);
    return watch.glance();
  }

  @Test
  void shouldFollowASuccessorThatAlreadyRuns() throws IOException {
    process(8, "app", "app", "S", 200);
    assertThat(afterTheOldProcessExits()).isEqualTo(WatchResult.alive("process 8", 200));
  }

  @Test
  void shouldNotLetAQuickRestartHideACrash() throws IOException {
    process(8, "app", "app", "S", 900_000);
    assertThat(afterTheOldProcessExits().state()).isEqualTo(State.GONE);
  }

  @Test
  void shouldNotLetAnOrphanedWorkerHideACrash() throws IOException {
    process(8, "app", "app", "S", 200);
    Files.writeString(proc.resolve("8/stat"), "8 (app) S 1 0 0 0 0 64" + " 0".repeat(12) + " 200");
    assertThat(afterTheOldProcessExits().state()).isEqualTo(State.GONE);
  }

  @Test
  @Timeout(60)
  void shouldCallAPortSilentThatClosesAtOnce() throws IOException {
    try (ServerSocket proxy = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      PortWatch watch = new PortWatch(proxy.getLocalPort(), null, TIMEOUT, true, PodProbe.NONE);
      WatchResult seen;
      int tries = 0;
      // On a slow machine, a close may come too late to count as immediate.
      do {
        var looking = CompletableFuture.supplyAsync(watch::look);
        proxy.accept().close();
        seen = looking.join();
        tries++;
      } while (seen.is(State.ALIVE) && tries < 100);

      assertThat(seen.state()).isEqualTo(State.SILENT);
      assertThat(seen.detail()).endsWith("closes them at once");
    }
  }
}
