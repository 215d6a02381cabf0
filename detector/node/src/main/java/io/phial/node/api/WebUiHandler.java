package io.phial.node.api;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the web UI (the live page) at {@code /} and its files under {@code /page/}. A worker
 * thread reads each file when it is first requested, so the page costs nothing until somebody opens
 * it. Thread-safe.
 */
public final class WebUiHandler {
  static final Set<String> FILES =
      Set.of(
          "index.html",
          "runbook.md",
          "favicon.svg",
          "base.css",
          "views.css",
          "main.js",
          "api.js",
          "past.js",
          "incidents.js",
          "runs.js",
          "forms.js",
          "setup.js",
          "editor.js",
          "expectation.js",
          "crontab.js",
          "dialog.js",
          "rights.js",
          "group.js",
          "sign-in.js",
          "connection.js",
          "ejections.js",
          "event-log.js",
          "dom.js",
          "format.js",
          "widgets.js",
          "health.js",
          "overview.js",
          "alerts.js",
          "groups.js",
          "clients.js",
          "client.js",
          "phi-chart.js",
          "nodes.js",
          "node-graph.js",
          "timeline.js",
          "uPlot.esm.js",
          "uPlot.min.css");

  private static final Logger LOG = LoggerFactory.getLogger(WebUiHandler.class);
  private static final String FOLDER = "/page/";
  private static final String CONFIG = "config.json";
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none';"
          + " form-action 'none'; frame-ancestors 'none'; connect-src 'self' ";

  /** What a content security policy can name. Its grammar has no IPv6 addresses. */
  private static final Pattern ORIGIN = Pattern.compile("https?://[A-Za-z0-9.-]+(:[0-9]+)?");

  /** Keeps the response headers within the 4 KiB that proxies commonly accept. */
  private static final int NODES_MAX = 64;

  private static final Pattern GZIP = Pattern.compile("\\bgzip\\b(?! *; *q=0(\\.0*)? *(,|$))");

  private final Supplier<List<String>> nodeUrls;
  private final @Nullable String extensionModule;
  private volatile @Nullable String providerUrl;
  private final Map<String, Future<WebUiFile>> files = new ConcurrentHashMap<>();

  /**
   * Creates the handler.
   *
   * @param nodeUrls the APIs that the page may read, as {@code http://host:port}; must not block.
   *     An open page keeps the list that it was loaded with.
   * @param extensionModule the path of a JavaScript module that adds a side panel. With one, the
   *     page reads only from {@code nodeUrls}, not from its own origin.
   */
  public WebUiHandler(Supplier<List<String>> nodeUrls, @Nullable String extensionModule) {
    this.nodeUrls = nodeUrls;
    this.extensionModule = extensionModule;
  }

  /** Sets where the page's button signs in, or null for no button. */
  void offerProvider(@Nullable String url) {
    providerUrl = url;
  }

  /** Answers and returns true if the request reads a part of the page. Call on an event loop. */
  public boolean take(HttpServerRequest request) {
    if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
      return false;
    }
    String name = nameOf(Objects.requireNonNullElse(request.path(), ""));
    if (!name.equals(CONFIG) && !FILES.contains(name)) {
      return false;
    }
    List<String> nodes =
        nodeUrls.get().stream()
            .filter(ORIGIN.asMatchPredicate())
            .distinct()
            .limit(NODES_MAX)
            .toList();
    HttpServerResponse response =
        request
            .response()
            .putHeader("content-security-policy", (POLICY + String.join(" ", nodes)).strip())
            .putHeader("x-content-type-options", "nosniff")
            .putHeader("cache-control", "no-cache");
    if (name.equals(CONFIG)) {
      JsonObject config =
          new JsonObject()
              .put("nodes", nodes)
              .put("extension", extensionModule)
              .put("signIn", providerUrl);
      end(response.putHeader("content-type", "application/json"), config.toBuffer());
    } else {
      files
          .computeIfAbsent(name, WebUiHandler::load)
          .onSuccess(file -> send(request, file, nodes))
          .onFailure(
              cause -> end(response.setStatusCode(503), Buffer.buffer("cannot read " + name)));
    }
    return true;
  }

  private static String nameOf(String path) {
    return switch (path) {
      case "/" -> "index.html";
      case Runbook.PATH -> "runbook.md";
      case "/favicon.ico" -> "favicon.svg";
      default -> path.startsWith(FOLDER) ? path.substring(FOLDER.length()) : "";
    };
  }

  private static Future<WebUiFile> load(String name) {
    return Vertx.currentContext()
        .executeBlocking(() -> WebUiFile.read(name), false)
        .onFailure(cause -> LOG.error("cannot read {} of the dashboard", name, cause));
  }

  private static void send(HttpServerRequest request, WebUiFile file, List<String> nodes) {
    // The tag covers the nodes, so that no cache keeps an outdated policy.
    String tag =
        "W/\"" + Long.toHexString(file.checksum()) + Integer.toHexString(nodes.hashCode()) + "\"";
    HttpServerResponse response = request.response().putHeader("etag", tag);
    response.headers().add("vary", "accept-encoding");
    if (header(request, "if-none-match").contains(tag)) {
      end(response.setStatusCode(304), Buffer.buffer());
      return;
    }
    response.putHeader("content-type", file.contentType());
    if (GZIP.matcher(header(request, "accept-encoding")).find()) {
      end(response.putHeader("content-encoding", "gzip"), file.gzipped());
    } else {
      end(response, file.plain());
    }
  }

  private static String header(HttpServerRequest request, String name) {
    return Objects.requireNonNullElse(request.getHeader(name), "");
  }

  private static void end(HttpServerResponse response, Buffer body) {
    response.end(body).onFailure(cause -> response.reset());
  }
}
