package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.phial.node.admin.Mutes;
import io.phial.node.admin.Mutes.Mute;
import io.phial.node.api.ExpectationsApi.Outcome;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves {@code /v1/mutes} on the API's event loop, and logs who changed what. */
final class MutesApi {

  private static final long AHEAD_MILLIS_MAX = TimeUnit.DAYS.toMillis(366);

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Reply(@JsonUnwrapped Mute mute, @Nullable Mute replaced) {}

  private final Mutes mutes;

  MutesApi(Mutes mutes) {
    this.mutes = mutes;
  }

  void addTo(HttpRoutes routes, HttpResponses answers) {
    routes.add("listMutes", (request, none, rights) -> answers.json(request, 200, list(rights)));
    routes.add(
        "mute",
        (request, parameters, rights) ->
            ExpectationsApi.answer(answers, request, mute(request, parameters, rights)));
    routes.add(
        "unmute",
        (request, parameters, rights) ->
            ExpectationsApi.answer(answers, request, end(request, parameters, rights)));
  }

  private Map<String, Object> list(Rights rights) {
    return new TreeMap<>(Map.of("partial", mutes.mayBeOutdated(), "mutes", readable(rights)));
  }

  private List<Mute> readable(Rights rights) {
    return mutes.active().stream()
        .filter(mute -> rights.mayRead(Mutes.scopeOf(mute.id())))
        .toList();
  }

  private Future<Outcome> mute(
      HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    RequestGuard.refuseBody(request, "?for=2h");
    long millis = BeatUrlParameters.millis("for", parameters.get("for"), "7d");
    String reason = parameters.getOrDefault("reason", "");
    long nowMillis = mutes.epochMillis();
    long fromMillis = Long.parseLong(parameters.getOrDefault("from", "0"));
    if (fromMillis != 0
        && (fromMillis + millis <= nowMillis || fromMillis - nowMillis > AHEAD_MILLIS_MAX)) {
      throw new InvalidParameterException(
          "from must be at most "
              + TimeUnit.MILLISECONDS.toDays(AHEAD_MILLIS_MAX)
              + " days ahead, and the mute must end in the future");
    }
    var mute =
        new Mute(
            Objects.requireNonNull(parameters.get("id")),
            fromMillis,
            (fromMillis == 0 ? nowMillis : fromMillis) + millis,
            reason,
            AdminApi.author(request, rights).name());
    if (!rights.mayExpect(Mutes.scopeOf(mute.id()))) {
      return ExpectationsApi.forbidden(mute.id());
    }
    String action = "mutes " + mute.id() + " until " + Instant.ofEpochMilli(mute.until());
    Mute replaced =
        readable(rights).stream()
            .filter(other -> other.id().equals(mute.id()) && other.from() == mute.from())
            .findAny()
            .orElse(null);
    return mutes
        .put(mute, AdminApi.author(request, rights))
        .onSuccess(stored -> AdminApi.audit(request, rights, action + " (" + reason + ")"))
        .map(new Outcome(200, new Reply(mute, replaced)));
  }

  private Future<Outcome> end(
      HttpServerRequest request, Map<String, String> parameters, Rights rights) {
    String id = Objects.requireNonNull(parameters.get("id"));
    if (!rights.mayExpect(Mutes.scopeOf(id))) {
      return ExpectationsApi.forbidden(id);
    }
    return mutes
        .end(
            id,
            Long.parseLong(parameters.getOrDefault("from", "0")),
            AdminApi.author(request, rights))
        .onSuccess(done -> AdminApi.audit(request, rights, "ends the mute of " + id))
        .map(ended -> new Outcome(200, Map.of("ended", ended)));
  }
}
