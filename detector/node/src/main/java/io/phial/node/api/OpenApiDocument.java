package io.phial.node.api;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** Loads the OpenAPI document from the class path. Thread-safe; call it on a worker thread. */
final class OpenApiDocument {
  private static @Nullable String served;

  private OpenApiDocument() {}

  /**
   * One method of one path.
   *
   * @param parameters its own and those of its path
   * @param security null if the document declares none
   */
  record Operation(
      String id,
      String path,
      HttpMethod method,
      List<JsonObject> parameters,
      @Nullable JsonArray security) {}

  /** Returns the operations by id. A test checks the document against the OpenAPI schema. */
  static Map<String, Operation> operations() {
    Map<String, Operation> operations = new LinkedHashMap<>();
    JsonObject paths = parse(read("openapi.yaml")).getJsonObject("paths");
    for (String path : paths.fieldNames()) {
      JsonObject methods = paths.getJsonObject(path);
      for (String key : methods.fieldNames()) {
        if (methods.getValue(key) instanceof JsonObject operation) {
          String id = operation.getString("operationId");
          List<JsonObject> parameters =
              Stream.of(operation, methods)
                  .flatMap(owner -> owner.getJsonArray("parameters", JsonArray.of()).stream())
                  .map(JsonObject.class::cast)
                  .toList();
          HttpMethod method = HttpMethod.valueOf(key.toUpperCase(Locale.ROOT));
          operations.put(
              id, new Operation(id, path, method, parameters, operation.getJsonArray("security")));
        }
      }
    }
    return operations;
  }

  /** Returns the paths and the response schemas as one JSON document. */
  static synchronized String json() {
    if (served == null) {
      String schemas = "'#/components/schemas/";
      JsonObject document = parse(read("openapi.yaml").replace("'schemas.yaml#/", schemas));
      document
          .getJsonObject("components")
          .put("schemas", parse(read("schemas.yaml").replace("'#/", schemas)));
      served = document.encode();
    }
    return served;
  }

  private static JsonObject parse(String yaml) {
    // The default limit guards against foreign documents. Ours shares its parameters by aliases.
    LoaderOptions options = new LoaderOptions();
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    Map<String, Object> tree = new Yaml(new SafeConstructor(options)).load(yaml);
    return new JsonObject(tree);
  }

  private static String read(String name) {
    try (InputStream in = OpenApiDocument.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + name + " from the jar", e);
    }
  }
}
