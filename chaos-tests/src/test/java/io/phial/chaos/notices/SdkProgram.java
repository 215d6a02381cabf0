package io.phial.chaos.notices;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.client.Phial;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/** The counterpart of {@code failing-program.py} that uses the SDK, as the Java guide shows it. */
final class SdkProgram {
  private SdkProgram() {}

  /** Takes the id, the node's UDP port and, for a health check, any third argument. */
  public static void main(String[] args) throws Exception {
    ExecutorService pool = Executors.newSingleThreadExecutor();
    Phial.Builder builder = Phial.builder().id(args[0]).nodes("127.0.0.1:" + args[1]);
    if (args.length > 2) {
      builder.healthyWhen(() -> pool.submit(() -> true).get());
    }
    try {
      builder.connect().run(() -> work(pool));
    } finally {
      pool.shutdown();
    }
  }

  private static void work(ExecutorService pool) throws Exception {
    System.out.println(ProcessHandle.current().pid());
    String command = new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine();
    if ("throw".equals(command)) {
      throw new IllegalStateException("out of ink");
    } else if ("block".equals(command)) {
      pool.submit(() -> new Semaphore(0).acquireUninterruptibly()).get();
    }
  }
}
