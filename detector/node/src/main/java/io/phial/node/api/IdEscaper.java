package io.phial.node.api;

import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.openapi.contract.OpenAPIContract;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Escapes the client id in a path before routing. An id may contain slashes, but a path parameter
 * in OpenAPI is one segment. The router undoes the escape and so yields the id as it was sent.
 */
final class IdEscaper {
  private record Template(String before, String after) {}

  private final List<Template> templates;

  IdEscaper(OpenAPIContract contract) {
    templates =
        contract.getPaths().stream()
            .map(path -> path.getName().split("\\{id}", -1))
            .filter(parts -> parts.length == 2)
            .map(parts -> new Template(parts[0], parts[1]))
            // Try /{id}/beat before /{id}.
            .sorted(Comparator.comparingInt(template -> -template.after().length()))
            .toList();
  }

  /** Returns the request as the router should see it. Its {@code uri()} is unchanged. */
  HttpServerRequest escape(HttpServerRequest request) {
    String escaped = escapePath(Objects.requireNonNullElse(request.path(), ""));
    return new HttpServerRequestWrapper((HttpServerRequestInternal) request) {
      private final MultiMap pathParameters = MultiMap.caseInsensitiveMultiMap();

      @Override
      public String path() {
        return escaped;
      }

      // ParameterValidator reads the query, and can name the parameter that is malformed.
      @Override
      public MultiMap params() {
        return pathParameters;
      }

      // No route depends on the Host header, and hand-written beats often lack it.
      @Override
      public boolean isValidAuthority() {
        return true;
      }
    };
  }

  private String escapePath(String path) {
    for (Template template : templates) {
      int from = template.before().length();
      int to = path.length() - template.after().length();
      if (from < to && path.startsWith(template.before()) && path.endsWith(template.after())) {
        String id = path.substring(from, to).replace("%", "%25").replace("/", "%2F");
        return template.before() + id + template.after();
      }
    }
    // The router ignores a final slash, so an empty id would list all clients.
    return path.endsWith("/") || !path.startsWith("/") ? "/" : path;
  }
}
