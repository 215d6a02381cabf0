package io.phial.chaos.checker;

import io.phial.chaos.checker.OperatorApi.Answer;
import io.phial.chaos.checker.OperatorApi.Call;
import io.phial.chaos.checker.OperatorApi.Status;
import io.phial.chaos.checker.OperatorApi.Verb;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;

/**
 * Manages one job or one mute. It makes one call at a time, at any node and so on both sides of a
 * partition, and records each. {@link DurabilityRules} says what must remain of them.
 */
public final class Operator {
  /** All its jobs and mutes begin with this. It is muted, so no receiver may hear of those jobs. */
  public static final String PREFIX = "ops/";

  private static final int OPERATORS_MAX = 90;
  private static final int STEPS_MAX = 12;
  private static final int ATTEMPTS_MAX = 3;

  /** Longer than a node takes to give up. */
  private static final long TIMEOUT_MILLIS = 12_000;

  /**
   * One call and its outcome.
   *
   * @param endMillis when the answer came, or when the operator gave up
   */
  record Attempt(Call call, int node, long beginMillis, long endMillis, Answer answer) {
    Verb verb() {
      return call.verb();
    }

    boolean is(Status status) {
      return answer.status() == status;
    }

    boolean isUnsure() {
      return is(Status.FAILED) || is(Status.UNANSWERED);
    }

    @Override
    public String toString() {
      String value = verb() == Verb.FORGET || verb() == Verb.UNMUTE ? "" : " " + call.value();
      String text = verb() + value + " at " + Backend.name(node) + ", " + answer.status();
      return text.toLowerCase(Locale.ROOT).replace('_', ' ')
          + (" after " + (endMillis - beginMillis) + " ms");
    }
  }

  private final String id;
  private final long endMillis;
  private final Backend backend;
  private final OperatorApi api;
  private final History history;
  private final RandomGenerator random;

  /** The ping URL that it was given last; empty if it has none or has tried to revoke it. */
  private String secret = "";

  private int steps;

  private Operator(
      String id,
      long endMillis,
      Backend backend,
      OperatorApi api,
      History history,
      RandomGenerator random) {
    this.id = id;
    this.endMillis = endMillis;
    this.backend = backend;
    this.api = api;
    this.history = history;
    this.random = random;
  }

  /** Returns the ids of the jobs and mutes of a run. Every third is that of a mute. */
  static List<String> ids(Plan plan) {
    long count = Math.min(OPERATORS_MAX, 1 + plan.durationMillis() / plan.clients().gapMillis());
    return LongStream.range(0, count).mapToObj(i -> PREFIX + (i % 3 == 2 ? "m" : "j") + i).toList();
  }

  /** Mutes the {@link #PREFIX}, and then starts all operators at random times. */
  static void play(Script script, Backend backend, OperatorApi api, History history) {
    long endMillis = script.plan().durationMillis();
    Function<String, Operator> of =
        id -> new Operator(id, endMillis, backend, api, history, Script.random(script.plan(), id));
    Consumer<Answer> then =
        muted -> {
          if (muted.status() == Status.DONE) {
            script.operated().stream().map(of).forEach(Operator::start);
          } else {
            history.couldNotCheck("no node took the operator's first mute");
          }
        };
    if (!script.operated().isEmpty()) {
      of.apply(PREFIX).attempt(new Call(Verb.MUTE, PREFIX, 0, ""), 0, 1, then);
    }
  }

  private void start() {
    int count = random.nextInt(2, STEPS_MAX + 1);
    backend.later(random.nextLong(endMillis), () -> nextStep(count));
  }

  /** Returns whether an id is that of a mute. */
  static boolean isMute(String id) {
    return !id.startsWith(PREFIX + "j");
  }

  private void nextStep(int count) {
    if (steps++ == count || backend.nowMillis() >= endMillis) {
      return;
    }
    // Some steps follow so closely that they overtake the news of the previous one.
    long pauseMillis = random.nextLong(random.nextInt(4) == 0 ? 50 : endMillis / 15);
    attempt(
        nextCall(),
        random.nextInt(backend.nodes()),
        1,
        answer -> backend.later(pauseMillis, () -> nextStep(count)));
  }

  private Call nextCall() {
    // Each value is unique, and an interval outlasts any step of a clock.
    int value = steps + 2;
    int choice = random.nextInt(10);
    if (isMute(id)) {
      return new Call(steps == 1 || choice < 5 ? Verb.MUTE : Verb.UNMUTE, id, value, "");
    } else if (secret.isEmpty() || choice == 0) {
      secret = "";
      return new Call(steps == 1 ? Verb.DECLARE : Verb.NEW_URL, id, value, "");
    } else if (choice == 1) {
      secret = "";
      return new Call(Verb.FORGET, id, 0, "");
    }
    return choice == 2
        ? new Call(Verb.DECLARE, id, value, "")
        : new Call(Verb.PING, id, choice < 7 ? 0 : value, secret);
  }

  private void attempt(Call call, int node, int number, Consumer<Answer> then) {
    long beginMillis = backend.nowMillis();
    AtomicBoolean isOver = new AtomicBoolean();
    Consumer<Answer> once =
        answer -> {
          if (isOver.getAndSet(true)) {
            return;
          }
          Attempt attempt = new Attempt(call, node, beginMillis, backend.nowMillis(), answer);
          history.add(attempt);
          secret = answer.secret().isEmpty() ? secret : answer.secret();
          boolean isRepeated = attempt.isUnsure() || attempt.is(Status.NOT_SENT);
          if (isRepeated && number < ATTEMPTS_MAX && backend.nowMillis() < endMillis) {
            attempt(call, (node + 1) % backend.nodes(), number + 1, then);
          } else {
            then.accept(answer);
          }
        };
    api.call(node, call, once);
    backend.later(TIMEOUT_MILLIS, () -> once.accept(new Answer(Status.UNANSWERED)));
  }
}
