package io.phial.chaos.limits;

import io.phial.chaos.limits.Caller.Answer;
import io.vertx.core.json.JsonObject;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The other tenant. It signs in, declares a job and fails it, and must be told. Thread-safe. */
final class Bystander {
  private static final String SOURCE = "127.0.0.2";
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(20);

  private record Failure(String id, String during, long atNanos) {}

  private final Outside outside;
  private final List<InetSocketAddress> nodes;
  private final String token;
  private final BiConsumer<String, String> onFinding;
  private final List<Failure> failures = new ArrayList<>();
  private int forgotten;
  private int calls;

  /** The last argument takes the name of a loop, and what has gone wrong during it. */
  Bystander(Outside outside, List<InetSocketAddress> nodes, BiConsumer<String, String> onFinding) {
    this.outside = outside;
    this.nodes = nodes;
    this.onFinding = onFinding;
    token = outside.token("bank", "bank/", "beat", "read", "expect");
  }

  synchronized void declareProbe() throws InterruptedException {
    must("start", "PUT /v1/expectations/bank/www?interval=1s&url=" + outside.url + "/healthy");
  }

  /** Returns the longest time without a call of its site, since this was last asked. */
  long takeProbeGapNanos() {
    return outside.takeProbeGapNanos();
  }

  synchronized void failAJob(String during) throws InterruptedException {
    must(during, "sign in", "", 302, Bystander::signIn);
    String id = "bank/job-" + (failures.size() + 1_000);
    must(during, "PUT /v1/expectations/" + id + "?interval=1d");
    long nowNanos = System.nanoTime();
    if (must(during, "PUT /v1/clients/" + id + "/beat?exit=3&incarnation=1").status() == 200) {
      failures.add(new Failure(id, during, nowNanos));
    }
    // Otherwise its own alerts would be grouped into one.
    for (; forgotten < failures.size() && isTold(failures.get(forgotten)); forgotten++) {
      must(during, "DELETE /v1/expectations/" + failures.get(forgotten).id);
    }
  }

  private static Answer signIn(Caller browser) {
    Answer start = browser.ask("GET /sign-in");
    return browser.ask(
        "GET /signed-in?code=" + Outside.GOOD_CODE + "&state=" + start.find("[?&]state=([^&\r]+)"),
        "Cookie: " + start.find("(phial-flow=[^;]+)") + "\r\n",
        "");
  }

  private Answer must(String during, String line) throws InterruptedException {
    return must(during, line.replaceAll("-\\d{4}", ""), token, 200, caller -> caller.ask(line));
  }

  private Answer must(
      String during, String what, String bearer, int status, Function<Caller, Answer> request)
      throws InterruptedException {
    for (long startNanos = System.nanoTime(); ; Thread.sleep(1_000)) {
      try (Caller caller = new Caller(nodes.get(calls++ % nodes.size()), SOURCE, bearer)) {
        Answer answer = request.apply(caller);
        boolean mayRetry = answer.status() == 0 || answer.status() == 503;
        if (answer.status() == status) {
          return answer;
        } else if (!mayRetry || System.nanoTime() - startNanos > RETRY_NANOS) {
          onFinding.accept(
              during,
              "another tenant cannot " + what + ": " + answer.status() + " " + answer.body());
          return answer;
        }
      }
    }
  }

  private boolean isTold(Failure failure) {
    return outside.toldNanos.containsKey(Outside.PAGER + failure.id)
        && outside.toldNanos.containsKey(Outside.CHAT + failure.id);
  }

  synchronized boolean isAllTold() {
    return failures.stream().allMatch(this::isTold);
  }

  /** Returns the longest time from a failure to a receiver's message. */
  synchronized long checkReceiver(String path, long secondsMax) {
    long worstSeconds = 0;
    for (Failure one : failures) {
      Long toldNanos = outside.toldNanos.get(path + one.id);
      long seconds =
          TimeUnit.NANOSECONDS.toSeconds(
              (toldNanos == null ? System.nanoTime() : toldNanos) - one.atNanos);
      if (toldNanos == null || seconds > secondsMax) {
        onFinding.accept(
            one.during, path + " knew nothing of another tenant's failure after " + seconds + " s");
      }
      worstSeconds = Math.max(worstSeconds, seconds);
    }
    return worstSeconds;
  }

  /** Asks every node. Returns how many failures there were. */
  synchronized int checkHistory() throws InterruptedException {
    for (String rows : List.of("kind=run&state=failed", "kind=alert&state=open", "kind=change")) {
      for (int i = 0; i < nodes.size(); i++) {
        Answer answer = must("the end", "GET /v1/history?limit=1000&prefix=bank/&" + rows);
        long lost = failures.stream().filter(it -> !answer.body().contains(it.id)).count();
        if (answer.status() == 200
            && (lost > 0 || new JsonObject(answer.body()).getLong("keptSince") > 0)) {
          onFinding.accept(
              "all loops", "another tenant's history is cut, and lacks " + lost + " of " + rows);
        }
      }
    }
    return failures.size();
  }
}
