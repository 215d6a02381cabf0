package io.phial.node.api;

import io.phial.core.wire.ClientIds;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.SchemaRepository;
import io.vertx.openapi.contract.OpenAPIContract;
import io.vertx.openapi.contract.OpenAPIVersion;
import io.vertx.openapi.contract.impl.OpenAPIContractImpl;
import io.vertx.openapi.mediatype.ContentAnalyserFactory;
import io.vertx.openapi.mediatype.MediaTypePredicate;
import io.vertx.openapi.mediatype.MediaTypeRegistry;
import io.vertx.openapi.mediatype.impl.DefaultMediaTypeRegistration;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** Loads the OpenAPI document from the class path. Thread-safe; call it on a worker thread. */
final class ApiDocument {
  private static @Nullable String served;

  private ApiDocument() {}

  /**
   * Loads the part that routing needs: the paths and their parameters.
   *
   * <p>{@code OpenAPIContract.from} would also unpack the meta-schemas to a temporary directory and
   * check the document against them. That slows every start, so a test does it instead.
   */
  static OpenAPIContract contract() {
    var options = new JsonSchemaOptions().setDraft(Draft.DRAFT202012).setBaseUri("app://");
    var anyBody =
        new DefaultMediaTypeRegistration(
            MediaTypePredicate.ofRegexp(".*"), ContentAnalyserFactory.noop());
    return new OpenAPIContractImpl(
        parse(read("openapi.yaml")),
        OpenAPIVersion.V3_1,
        SchemaRepository.create(options, (type, format, value) -> formatProblem(format, value)),
        MediaTypeRegistry.createEmpty().register(anyBody));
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

  // JSON Schema counts characters, but the limit of an id is in bytes.
  private static @Nullable String formatProblem(@Nullable String format, Object value) {
    return "client-id".equals(format) && value instanceof String id && !id.isEmpty()
        ? ClientIds.textProblem(id)
        : null;
  }

  private static JsonObject parse(String yaml) {
    Map<String, Object> tree = new Yaml(new SafeConstructor(new LoaderOptions())).load(yaml);
    // The copy separates the parts that share a YAML anchor, because validators annotate them.
    return new JsonObject(tree).copy();
  }

  private static String read(String name) {
    try (InputStream in = ApiDocument.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + name + " from the jar", e);
    }
  }
}
