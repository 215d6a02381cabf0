package io.phial.node.api;

import io.phial.common.Secret;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.auth.Rights;
import io.phial.node.config.EffectiveSetting;
import io.phial.node.config.LogLevel;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.limits.FairQueue;
import io.phial.node.logging.Logging;
import io.phial.node.view.FormatLevelGuard;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves {@code /v1/admin} on the API's event loop, and logs who did what. */
public final class AdminApi {
  private static final Logger AUDIT = LoggerFactory.getLogger(Logging.AUDIT);

  private final Promise<Void> drain = Promise.promise();
  private final LogLevel configuredLevel;
  private final IntFunction<Future<Void>> raiseFormatLevel;
  private final Function<Rights, Future<?>> testAlert;

  /** Each keeps a connection to its receivers until they answer. */
  private final FairQueue testAlerts = new FairQueue("test alerts", 8, 0);

  private LogLevel level;
  private BiConsumer<String, String> history = (action, author) -> {};
  private volatile List<EffectiveSetting> settings = List.of();

  /** Creates the endpoints of a node that starts with this log level. */
  public AdminApi(
      LogLevel configuredLevel,
      IntFunction<Future<Void>> raiseFormatLevel,
      Function<Rights, Future<?>> testAlert) {
    this.testAlert = testAlert;
    this.raiseFormatLevel = raiseFormatLevel;
    this.configuredLevel = configuredLevel;
    this.level = configuredLevel;
  }

  /** Completes when an administrator asks the node to hand over and stop. Thread-safe. */
  public Future<Void> drainRequested() {
    return drain.future();
  }

  /** Sets the configuration to show. Thread-safe. */
  public void show(List<EffectiveSetting> loaded) {
    settings = loaded;
  }

  void addTo(HttpRoutes routes, HttpResponses answers) {
    routes.add(
        "drain",
        (request, none, rights) -> {
          change(request, rights, "drains the node");
          answers.json(request, 200, Map.of("draining", true));
          drain.tryComplete();
        });
    routes.add(
        "getLogLevel",
        (request, none, rights) -> answers.json(request, 200, Map.of("level", levelName())));
    routes.add(
        "setLogLevel",
        (request, parameters, rights) -> {
          level = wantedLevel(request, parameters.get("level"));
          Logging.setLevel(level);
          change(request, rights, "set the log level to " + levelName());
          answers.json(request, 200, Map.of("level", levelName()));
        });
    routes.add(
        "raiseFormatLevel",
        (request, parameters, rights) -> {
          if (!parameters.containsKey("level")) {
            throw new InvalidParameterException("give the level in the URL, as ?level=2");
          }
          int wanted = Integer.parseInt(parameters.get("level"));
          change(request, rights, "asked for format level " + wanted);
          Future<String> refusal =
              raiseFormatLevel.apply(wanted).map("").recover(AdminApi::refusal);
          answers.later(
              request,
              refusal,
              reason -> {
                if (reason.isEmpty()) {
                  answers.json(request, 200, Map.of("formatLevel", wanted));
                } else {
                  answers.error(request, 409, reason);
                }
              });
        });
    routes.add(
        "testAlert",
        (request, none, rights) -> {
          audit(request, rights, "sends a test alert");
          // A receiver may take longer than a query.
          answers
              .inTurn(testAlerts, request, rights.tenant(), () -> testAlert.apply(rights))
              .onSuccess(all -> answers.json(request, 200, Map.of("receivers", all)))
              .onFailure(cause -> answers.failed(request, cause));
        });
    routes.add(
        "getConfig",
        (request, none, rights) -> {
          audit(request, rights, "read the configuration");
          answers.json(
              request, 200, Map.of("settings", settings.stream().map(this::shown).toList()));
        });
  }

  private static Future<String> refusal(Throwable cause) {
    return cause instanceof FormatLevelGuard.RefusedException
        ? Future.succeededFuture(cause.getMessage())
        : Future.failedFuture(cause);
  }

  private LogLevel wantedLevel(HttpServerRequest request, @Nullable String name)
      throws InvalidParameterException {
    RequestGuard.refuseBody(request, "?level=debug");
    return name == null ? configuredLevel : LogLevel.valueOf(name.toUpperCase(Locale.ROOT));
  }

  private String levelName() {
    return level.name().toLowerCase(Locale.ROOT);
  }

  /** The answer leaves the machine, so it also masks the paths of all URLs. */
  private EffectiveSetting shown(EffectiveSetting setting) {
    if (setting.name().equals("log.level") && level != configuredLevel) {
      return new EffectiveSetting(setting.name(), levelName(), "API");
    }
    return new EffectiveSetting(setting.name(), Secret.quote(setting.value()), setting.source());
  }

  /** Names a caller for the history. */
  static Author author(HttpServerRequest request, Rights rights) {
    String from = String.valueOf(request.connection().remoteAddress());
    return new Author(
        rights.subject().isEmpty() ? from : rights.caller() + " at " + from, rights.tenant());
  }

  /** Logs a change to this node or the cluster, and adds it to the history. */
  private void change(HttpServerRequest request, Rights rights, String action) {
    audit(request, rights, action);
    history.accept(action, author(request, rights).name());
  }

  /** Sets what adds an action and its author to the history. Call it before the API starts. */
  public void history(BiConsumer<String, String> recorder) {
    history = recorder;
  }

  static void audit(HttpServerRequest request, Rights rights, String action) {
    AUDIT
        .atInfo()
        .addKeyValue("subject", ClientIds.printable(rights.subject()))
        .addKeyValue("from", String.valueOf(request.connection().remoteAddress()))
        .addKeyValue("token", rights.credential().id())
        .log("an administrator {}", action);
  }
}
