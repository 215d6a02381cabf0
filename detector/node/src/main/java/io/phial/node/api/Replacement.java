package io.phial.node.api;

import io.phial.core.health.Health;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.HttpProblem;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a declaration may replace, as its parameter {@code replace} says. A refusal is a problem
 * document whose field {@code takenBy} lets the page ask its user.
 */
enum Replacement {
  /** Neither an expectation nor a client. */
  NOTHING,
  /** An earlier declaration of the same thing, but not something else that has the same name. */
  SAME_THING,
  ANYTHING;

  /** A controller has nobody to ask, and its workloads decide. */
  static Replacement of(Map<String, String> parameters) {
    boolean isController = parameters.containsKey(ControllerStatus.OPTION);
    return switch (parameters.getOrDefault("replace", "")) {
      case "true" -> ANYTHING;
      case "false" -> NOTHING;
      default -> isController ? ANYTHING : SAME_THING;
    };
  }

  /** Returns why one expectation must not replace another, or null. */
  @Nullable JsonObject refusal(Expectation before, Expectation wanted) {
    // Nothing lets a group replace a job or a probe. The table says so.
    boolean isSwap =
        before.isGroup() != wanted.isGroup() && before.schedule() == null && before.probe() == null;
    if (this == ANYTHING || (this == SAME_THING && !isSwap)) {
      return null;
    }
    String what =
        before.isGroup() ? "group with a minimum of " + before.min() : before.kind().word();
    return problem("expectation", before.id(), " is expected already, as a " + what);
  }

  /** Returns whether the client with this id must be looked up, because it would change. */
  boolean needsClient(@Nullable Expectation before, Expectation wanted) {
    return this != ANYTHING && isJobOrProbe(wanted) && (before == null || !isJobOrProbe(before));
  }

  private static boolean isJobOrProbe(Expectation one) {
    return one.schedule() != null || one.probe() != null;
  }

  /** Returns why a job or a probe must not take over a client, or null. */
  @Nullable JsonObject refusal(ClientJson client, Expectation wanted) {
    boolean isJob = client.kind().equals("job");
    boolean isSameKind = isJob && wanted.schedule() != null;
    boolean isInUse = isJob || Health.valueOf(client.health()).isLive();
    // A probe that was forgotten a moment ago is still listed.
    if (client.verdict().equals("LEFT")
        || "probe".equals(client.protocol())
        || (this == SAME_THING && (isSameKind || !isInUse))) {
      return null;
    }
    String loss =
        wanted.probe() != null
            ? "As a probe, its own reports would be refused"
            : isJob
                ? "This schedule would replace its own"
                : "As a job, each of its heartbeats would count as a run";
    String what = isJob ? "job that reports its runs" : "service that sends its own heartbeats";
    return problem("client", client.id(), " is a " + what + ". " + loss);
  }

  /** Declarations must go on while a node is away, unless their caller wants to be sure. */
  @Nullable JsonObject refusalIfUndecided(Expectation wanted) {
    return this == NOTHING
        ? problem(
            "client", wanted.id(), " may be in use: a node that could tell is loading or away")
        : null;
  }

  private JsonObject problem(String kind, String id, String text) {
    String advice =
        this == NOTHING ? "" : ". Choose another name, or confirm with replace=true or --replace";
    return HttpProblem.of(409, id + text + advice)
        .put("takenBy", JsonObject.of("kind", kind, "id", id));
  }
}
