package io.phial.client.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.phial.common.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A token from the program's function or from a command. Thread-safe.
 *
 * <p>It is renewed ahead of time, on threads of its own. A client that loses its connection has
 * about three seconds to come back, which is too short to ask an identity provider.
 */
final class SuppliedToken implements Credentials.TokenSource {
  private static final long SLOW_MILLIS = 2_000;
  private static final long PAUSE_MILLIS_MIN = 250;
  private static final long PAUSE_MILLIS_MAX = 60_000;
  private static final long RETRY_MILLIS_MAX = 10_000;
  private static final String LATE = "the token supplier is late";
  private static final Pattern EXPIRY = Pattern.compile("\"exp\"\\s*:\\s*([0-9]{1,12})");

  /** A failure in our own words. Other messages may quote a secret, and are never shown. */
  private static final class Unusable extends Exception {
    private static final long serialVersionUID = 1;

    Unusable(String message) {
      super("the token supplier " + message);
    }
  }

  private final Callable<String> supplier;
  private final long callMillisMax;
  private final Consumer<String> warning;

  /** Bounds the threads that calls keep if they ignore the interrupt. */
  private final Semaphore calls = new Semaphore(4);

  private volatile CompletableFuture<Void> firstCall = CompletableFuture.completedFuture(null);
  private volatile String problem = LATE;

  // Guarded by this.
  private int users;
  private boolean isRunning;
  private String token = "";
  private long expiresAtMillis;

  SuppliedToken(Callable<String> supplier, long callMillisMax, Consumer<String> warning) {
    this.supplier = supplier;
    this.callMillisMax = callMillisMax;
    this.warning = warning;
  }

  /** Runs a program and returns its output, which fits into the pipe if it is a token. */
  static String outputOf(Path program) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(program.toString());
    SecretVariables.removeFrom(builder.environment());
    Process process;
    try {
      process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    } catch (IOException e) {
      throw new Unusable("did not start: " + e.getMessage());
    }
    try (InputStream out = process.getInputStream()) {
      process.getOutputStream().close();
      if (process.waitFor() != 0) {
        throw new Unusable("exited with code " + process.exitValue());
      }
      return SavedText.decode(out.readNBytes(out.available()));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @Override
  public synchronized void addUsers(int count) {
    users += count;
    notifyAll();
    if (users > 0 && !isRunning) {
      isRunning = true;
      firstCall = new CompletableFuture<Void>().completeOnTimeout(null, SLOW_MILLIS, MILLISECONDS);
      DaemonThreads.start("phial-token", this::renewWhileUsed);
    }
  }

  /** Waits only for the first call, and not long, because all clients share the calling threads. */
  @Override
  public String read() throws IOException {
    if (isExpired()) {
      firstCall.join();
    }
    synchronized (this) {
      if (isExpired()) {
        throw new IOException(problem);
      }
      return token;
    }
  }

  private synchronized boolean isExpired() {
    return System.currentTimeMillis() >= expiresAtMillis;
  }

  private void renewWhileUsed() {
    long retryMillis = PAUSE_MILLIS_MIN;
    long pauseMillis;
    do {
      try {
        pauseMillis = renew();
        retryMillis = PAUSE_MILLIS_MIN;
        problem = LATE;
      } catch (Unusable e) {
        pauseMillis = retryMillis;
        retryMillis = Math.min(RETRY_MILLIS_MAX, 2 * retryMillis);
        if (!String.valueOf(e.getMessage()).equals(problem)) {
          problem = String.valueOf(e.getMessage());
          warning.accept(problem + "; trying again");
        }
      }
      firstCall.complete(null);
    } while (isUsedAfter(pauseMillis));
  }

  private synchronized boolean isUsedAfter(long millis) {
    long endNanos = System.nanoTime() + MILLISECONDS.toNanos(millis);
    try {
      while (users > 0 && millis > 0) {
        wait(millis);
        millis = (endNanos - System.nanoTime()) / 1_000_000;
      }
    } catch (InterruptedException e) {
      // Only the last user's leaving ends this thread.
    }
    isRunning = users > 0;
    return isRunning;
  }

  /** Fetches a token, and returns the pause after which a second call still comes in time. */
  private long renew() throws Unusable {
    long begunMillis = System.currentTimeMillis();
    String next = call();
    long nowMillis = System.currentTimeMillis();
    long expiry = expiryOf(next);
    synchronized (this) {
      token = next;
      // If this host's clock is ahead, the nodes still accept the token.
      expiresAtMillis = expiry > nowMillis ? expiry : Long.MAX_VALUE;
    }
    if (expiry <= nowMillis) {
      throw new Unusable("returned a token that has expired by this host's clock");
    }
    long spareMillis = expiry - nowMillis - Math.max(0, nowMillis - begunMillis);
    return Math.max(PAUSE_MILLIS_MIN, Math.min(PAUSE_MILLIS_MAX, spareMillis / 2));
  }

  private String call() throws Unusable {
    if (!calls.tryAcquire()) {
      throw new Unusable("hangs and ignores interrupts");
    }
    FutureTask<String> call = new FutureTask<>(supplier);
    DaemonThreads.start(
        "phial-token",
        () -> {
          call.run();
          calls.release();
        });
    try {
      return Credentials.checked(requireNonNullElse(call.get(callMillisMax, MILLISECONDS), ""));
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Unusable own
          ? own
          : new Unusable("threw " + Objects.requireNonNull(e.getCause()).getClass().getName());
    } catch (TimeoutException | InterruptedException e) {
      call.cancel(true);
      throw new Unusable("did not answer within " + callMillisMax / 1000 + " s");
    } catch (IllegalArgumentException e) {
      throw new Unusable("returned something other than a token: " + e.getMessage());
    }
  }

  /** Reads the {@code exp} claim of a JWT. Other tokens count as not expiring. */
  private static long expiryOf(String token) {
    try {
      String[] parts = token.split("\\.", -1);
      byte[] claims = Base64.getUrlDecoder().decode(parts.length == 3 ? parts[1] : "");
      Matcher expiry = EXPIRY.matcher(new String(claims, ISO_8859_1));
      return expiry.find() ? 1000 * Long.parseLong(expiry.group(1)) : Long.MAX_VALUE;
    } catch (IllegalArgumentException notBase64) {
      return Long.MAX_VALUE;
    }
  }
}
