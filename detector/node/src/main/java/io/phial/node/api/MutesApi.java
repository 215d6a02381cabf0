package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.phial.node.admin.Mutes;
import io.phial.node.admin.Mutes.Mute;
import io.phial.node.admin.RecurringMutes;
import io.phial.node.admin.SetApplier;
import io.phial.node.admin.SetPlan;
import io.phial.node.api.ExpectationsApi.Outcome;
import io.phial.node.auth.Rights;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Durations;
import io.phial.node.config.Place;
import io.phial.node.config.RecurringMute;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves {@code /v1/mutes} on the API's event loop, and logs who changed what. */
final class MutesApi {

  private static final long AHEAD_MILLIS_MAX = TimeUnit.DAYS.toMillis(366);

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Reply(@JsonUnwrapped Mute mute, @Nullable Mute replaced) {}

  private final Mutes mutes;
  private final SetApplier sets;

  MutesApi(Mutes mutes, SetApplier sets) {
    this.sets = sets;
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
    if (isRecurring(parameters)) {
      return addRecurring(request, parameters, rights);
    }
    long millis = lengthMillis(parameters.getOrDefault("for", ""));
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
            .filter(other ->
                other.recurring() == null
                    && other.id().equals(mute.id())
                    && other.from() == mute.from())
            .findAny()
            .orElse(null);
    return mutes
        .put(mute, AdminApi.author(request, rights))
        .onSuccess(stored -> AdminApi.audit(request, rights, action + " (" + reason + ")"))
        .map(new Outcome(200, new Reply(mute, replaced)));
  }

  private static long lengthMillis(String text) throws InvalidParameterException {
    try {
      long millis = Durations.parse(text).toMillis();
      if (millis > 0 && millis <= TimeUnit.DAYS.toMillis(7)) {
        return millis;
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw new InvalidParameterException("for", "a duration such as 2h, up to 7d", text);
  }

  private static boolean isRecurring(Map<String, String> parameters) {
    return Stream.of("cron", "on-calendar", "tz").anyMatch(parameters::containsKey);
  }

  private Future<Outcome> addRecurring(
      HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    RecurringMute mute;
    try {
      mute = RecurringMute.of(Place.FLAG, parameters);
    } catch (IllegalArgumentException e) {
      throw new InvalidParameterException(String.valueOf(e.getMessage()));
    }
    if (!parameters.getOrDefault("from", "0").equals("0")) {
      throw new InvalidParameterException("from must be absent with cron or on-calendar");
    } else if (!rights.mayExpect(Mutes.scopeOf(mute.id()))) {
      return ExpectationsApi.forbidden(mute.id());
    }
    var author = AdminApi.author(request, rights);
    var own = List.of(new DeclaredSet("", List.of(), List.of(mute)));
    var stored = new RecurringMutes.Stored(mute, "", author.name());
    return sets.apply(new SetPlan.Request(own, SetPlan.Extent.CHANGE, false, false, rights, author))
        .map(plan -> {
          if (!plan.problems().isEmpty()) {
            return new Outcome(409, mute.id() + ": " + plan.problems().getFirst().detail());
          }
          AdminApi.audit(request, rights, "adds a recurring mute of " + mute);
          return new Outcome(200, new Reply(stored.windowAt(mutes.epochMillis()), null));
        });
  }

  private static String keyOf(String id, Map<String, String> parameters)
      throws InvalidParameterException {
    try {
      return RecurringMute.keyOf(id, RecurringMute.startsOf(parameters));
    } catch (IllegalArgumentException e) {
      throw new InvalidParameterException(String.valueOf(e.getMessage()));
    }
  }

  private Future<Outcome> end(
      HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    String id = Objects.requireNonNull(parameters.get("id"));
    if (!rights.mayExpect(Mutes.scopeOf(id))) {
      return ExpectationsApi.forbidden(id);
    }
    var author = AdminApi.author(request, rights);
    Future<Boolean> wasThere =
        isRecurring(parameters)
            ? mutes.recurring().end(keyOf(id, parameters), author)
            : mutes.end(id, Long.parseLong(parameters.getOrDefault("from", "0")), author);
    return wasThere
        .onSuccess(done -> AdminApi.audit(request, rights, "ends the mute of " + id))
        .map(ended -> new Outcome(200, Map.of("ended", ended)));
  }
}
