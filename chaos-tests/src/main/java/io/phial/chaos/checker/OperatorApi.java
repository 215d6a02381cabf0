package io.phial.chaos.checker;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.phial.core.replication.Row;
import io.phial.node.replication.JobStore;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The part of the nodes' HTTP API that the {@link Operator} uses. */
public interface OperatorApi {
  /** How long each mute lasts. That is longer than any step of a clock. */
  long MUTE_DAYS = 7;

  /** What a call asks for. */
  enum Verb {
    /** Declares or changes a job. The value is its interval in days. */
    DECLARE,
    /** As {@link #DECLARE}, and replaces the job's ping URL. */
    NEW_URL,
    /** Removes a job. */
    FORGET,
    /** Reports the end of a run to a ping URL. The value is the exit code. */
    PING,
    /** Adds or replaces a mute. The value is its reason. */
    MUTE,
    /** Ends a mute. */
    UNMUTE
  }

  /**
   * A request.
   *
   * @param secret of the ping URL; empty for other verbs
   */
  record Call(Verb verb, String id, int value, String secret) {}

  /** What became of a call. */
  enum Status {
    /** The node has acknowledged it. */
    DONE,
    /** The node knows no such ping URL or mute, and has changed nothing. */
    NOT_FOUND,
    /** No process listens at the node's address. */
    NOT_SENT,
    /** The node could not confirm it, so it may or may not take effect. */
    FAILED,
    /** No answer came. The node may still act on it at any time. */
    UNANSWERED
  }

  /**
   * A response.
   *
   * @param secret of a new ping URL, or empty
   */
  record Answer(Status status, String secret) {
    /** Creates a response without a ping URL. */
    public Answer(Status status) {
      this(status, "");
    }
  }

  /**
   * What one node has at the end of a run.
   *
   * @param jobs the interval of each expected job, in days
   * @param mutes the reason of each mute
   * @param secrets those of {@link History#secrets} that still work
   * @param runs the exit codes of each job's runs on the node's disk, in any order
   */
  record DurableState(
      int node,
      Map<String, Integer> jobs,
      Map<String, Integer> mutes,
      Set<String> secrets,
      Map<String, List<Integer>> runs) {
    /** Stands for the exit code of a run that has failed without one. */
    public static final int NO_CODE = -1;

    /** Returns the exit codes of the runs among some rows of the history, by job. */
    public static Map<String, List<Integer>> runsOf(Stream<Row> history) {
      return history
          .map(Row::text)
          .filter(text -> text.kind().equals(JobStore.RUN))
          .collect(
              groupingBy(
                  Row.Text::subject,
                  mapping(
                      run -> new JsonObject(run.details()).getInteger("exitCode", NO_CODE),
                      toList())));
    }
  }

  /** Sends a request once. The callback need not run if no answer comes. */
  void call(int node, Call call, Consumer<Answer> onAnswer);
}
