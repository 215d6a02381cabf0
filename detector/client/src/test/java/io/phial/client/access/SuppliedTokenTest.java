package io.phial.client.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SuppliedTokenTest {
  private final BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
  private final AtomicInteger calls = new AtomicInteger();
  private SuppliedToken token;

  @AfterEach
  void stop() {
    token.addUsers(-1);
  }

  @Test
  void shouldRenewWithoutBeingAsked() throws Exception {
    CountDownLatch thrice = new CountDownLatch(3);
    start(
        60_000,
        () -> {
          thrice.countDown();
          return jwt(2);
        });
    thrice.await();
  }

  @Test
  void shouldNameAFailureWithoutItsMessage() throws Exception {
    start(
        60_000,
        () -> {
          throw new IOException("https://login?client_secret=hunter2");
        });
    assertThat(warnings.take()).contains("threw java.io.IOException").doesNotContain("hunter2");
    assertThatThrownBy(token::read)
        .hasMessage("the token supplier threw java.io.IOException")
        .hasNoCause();
  }

  @Test
  void shouldRecoverFromEveryKindOfFailure() throws Exception {
    start(
        60_000,
        () ->
            switch (calls.incrementAndGet()) {
              case 1 -> null;
              case 2 -> throw new NoClassDefFoundError();
              case 3 -> jwt(-5);
              default -> "opaque";
            });
    assertThat(warnings.take()).contains("other than a token");
    assertThat(warnings.take()).contains("NoClassDefFoundError");
    assertThat(warnings.take()).contains("expired by this host's clock");
    while (!token.read().equals("opaque")) {
      Thread.sleep(10);
    }
  }

  @Test
  void shouldSayThatATokenIsTooLong() throws Exception {
    start(60_000, () -> "a".repeat(16_385));

    assertThat(warnings.take()).contains("at most 16384 characters");
  }

  @Test
  void shouldBoundTheThreadsOfASupplierThatHangs() throws Exception {
    Semaphore never = new Semaphore(0);
    start(
        50,
        () -> {
          calls.incrementAndGet();
          never.acquireUninterruptibly();
          return "late";
        });
    assertThat(warnings.take()).contains("did not answer");
    assertThat(warnings.take()).contains("ignores interrupts");
    assertThatThrownBy(token::read).hasMessageContaining("hangs");
    assertThat(calls).hasValueLessThanOrEqualTo(4);
    never.release(100);
  }

  @Test
  void shouldNotHoldACallerWhileTheFirstCallHangs() {
    Semaphore never = new Semaphore(0);
    start(
        600_000,
        () -> {
          never.acquire();
          return "late";
        });
    assertThatThrownBy(token::read).hasMessage("the token supplier is late");
    never.release();
  }

  @Test
  void shouldTakeTheOutputOfAProgramOnlyIfItSucceeds(@TempDir Path directory) throws Exception {
    Path program = directory.resolve("token.sh");
    Files.writeString(program, "#!/bin/sh\necho abc\n[ -e \"$0.ok\" ] || exit 3\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    start(60_000, () -> SuppliedToken.outputOf(program));
    assertThat(warnings.take()).contains("exited with code 3");
    Files.createFile(directory.resolve("token.sh.ok"));
    assertThat(SuppliedToken.outputOf(program)).isEqualTo("abc\n");
  }

  @Test
  void shouldSayWhyAProgramDoesNotStart(@TempDir Path directory) throws Exception {
    start(60_000, () -> SuppliedToken.outputOf(directory.resolve("missing")));

    assertThat(warnings.take()).contains("did not start", "missing");
  }

  private void start(long callMillisMax, Callable<String> supplier) {
    token = new SuppliedToken(supplier, callMillisMax, warnings::add);
    token.addUsers(1);
  }

  private static String jwt(int seconds) {
    String claims = "{\"exp\": " + (System.currentTimeMillis() / 1000 + seconds) + "}";
    return "h."
        + Base64.getUrlEncoder().withoutPadding().encodeToString(claims.getBytes(UTF_8))
        + ".s";
  }
}
