package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.Evidence;
import io.phial.membership.gossip.PeerState;
import io.phial.node.api.SummaryResponse;
import io.phial.node.config.AlertReceiver;
import io.phial.node.ingress.BeatUrlParameters;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.OutputUnit;
import io.vertx.openapi.contract.Location;
import io.vertx.openapi.contract.OpenAPIContract;
import io.vertx.openapi.contract.Operation;
import io.vertx.openapi.contract.Parameter;
import io.vertx.openapi.contract.Response;
import io.vertx.openapi.mediatype.ContentAnalyserFactory;
import io.vertx.openapi.mediatype.MediaTypePredicate;
import io.vertx.openapi.mediatype.MediaTypeRegistry;
import io.vertx.openapi.mediatype.impl.DefaultMediaTypeRegistration;
import java.io.BufferedReader;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/** Generates requests from the document that a node serves, and checks its responses against it. */
class OpenApiPropertyTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final List<String> ODD_IDS =
      List.of("a/../b", "a//b", ".", "..", "/", "a/", "100%", "%2F", "a+b c", "a;b?c#d", "7", "窓");
  private static final List<String> ODD_VALUES =
      List.of("", "-1", "1e3", "null", "0s", "5s\n", "9999999999d", "9".repeat(200), "tcp:1");

  private static final String SERVICE = "example/service";

  private static PhialNode node;
  private static OpenAPIContract contract;

  record Call(String operationId, Map<String, String> parameters, int bodyBytes) {}

  @BeforeContainer
  static void start() throws Exception {
    node = new PhialNode(NodeFixture.config("n1", Map.of("http.query-timeout", "30s")), "test");
    await(node.start());
    NodeFixture.until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    String served = NodeFixture.get(node, "/openapi.json").body();
    // vertx-openapi 5.2.3 wrongly applies the format to a null.
    JsonObject document =
        new JsonObject(served.replace("\"null\"],\"format\":\"int64\"", "\"null\"]"));
    // Readers must accept new fields, but this version must document all of its own.
    for (var entry : document.getJsonObject("components").getJsonObject("schemas")) {
      if (entry.getValue() instanceof JsonObject schema && schema.containsKey("properties")) {
        schema.put("additionalProperties", false);
      }
    }
    var anyBody =
        new DefaultMediaTypeRegistration(
            MediaTypePredicate.ofRegexp(".*"), ContentAnalyserFactory.noop());
    Vertx vertx = Vertx.vertx();
    try {
      // Unlike a node, this checks the document against the OpenAPI 3.1 meta-schema.
      contract =
          await(
              OpenAPIContract.builder(vertx)
                  .setContract(document)
                  .mediaTypeRegistry(MediaTypeRegistry.createEmpty().register(anyBody))
                  .build());
    } finally {
      await(vertx.close());
    }
  }

  @AfterContainer
  static void stop() throws Exception {
    send(new Call("setLogLevel", Map.of(), 0));
    await(node.stop());
  }

  @Property(tries = 500)
  void shouldAnswerAnyRequestAsDocumented(@ForAll("calls") Call call) throws Exception {
    // A node answers an unexpected exception with 503, so that counts as a failure too.
    assertThat(send(call)).as("%s", call).isLessThan(500);
  }

  @Example
  void shouldAcceptEveryOperationAndExample() throws Exception {
    for (Operation operation : contract.operations()) {
      String name = operation.getOperationId();
      beat("shop/web-0");
      if (name.equals("raiseFormatLevel")) {
        assertThat(send(new Call(name, Map.of(), 0))).isEqualTo(400);
        assertThat(send(new Call(name, Map.of("level", "3"), 0))).isEqualTo(200);
        assertThat(send(new Call(name, Map.of("level", "255"), 0))).isEqualTo(409);
        continue;
      }
      if (name.equals("revoke")) {
        assertThat(send(new Call(name, Map.of("id", "0".repeat(16)), 0)))
            .as("on an open node")
            .isEqualTo(409);
        continue;
      }
      beat(SERVICE);
      if (name.equals("changeExpectation")) {
        declareWhatChangesNeed();
      }
      assertThat(send(example(name, Map.of(), 8))).as(name).isEqualTo(200);
      for (Parameter parameter : operation.getParameters()) {
        for (String value : examples(parameter)) {
          Call call = example(name, Map.of(parameter.getName(), value), 0);
          assertThat(send(call)).as("%s", call).isEqualTo(200);
        }
      }
      assertThat(send(new Call(name, Map.of("unknown", "1"), 0))).as(name).isEqualTo(400);
    }
  }

  private static void declareWhatChangesNeed() throws Exception {
    for (var parameters :
        List.of(
            Map.of("id", "shop/web-0", "replace", "true"),
            Map.of("id", "changed/group", "min", "1"),
            Map.of("id", "changed/job", "interval", "1h"),
            Map.of("id", "changed/probe", "url", "http://127.0.0.1:1/", "interval", "1h"))) {
      assertThat(send(new Call("expect", parameters, 0))).isEqualTo(200);
    }
  }

  /** Gives beats and runs ids of their own, because no client changes its kind. */
  private static Call example(String operation, Map<String, String> parameters, int bodyBytes) {
    Map<String, String> all = new HashMap<>(parameters);
    if (operation.matches(".*Beat|sayGoodbye|openSession")) {
      all.put("id", BeatUrlParameters.isRun(parameters) ? "example/job" : SERVICE);
    }
    if (operation.equals("putChecks")) {
      Map.of("count", "64", "failed", "1", "period", "1s").forEach(all::putIfAbsent);
    }
    if (operation.matches("apply|diff")) {
      all.putIfAbsent("set", "shop");
    } else if (operation.matches("mute|unmute") && parameters.containsKey("tz")) {
      all.put("cron", "@daily");
    }
    if (operation.equals("askEjection")) {
      all.putIfAbsent("state", "dead");
    }
    if (parameters.containsKey("post-only")) {
      all.putAll(Map.of("id", "example/pinged", "interval", "1h"));
    }
    if (operation.equals("expect")
        && Stream.of(
                "live",
                "fault",
                "failing",
                "critical",
                "machine",
                "ready",
                "unready",
                "replace-within",
                "cursor")
            .anyMatch(parameters::containsKey)) {
      all.putAll(Map.of("id", "example/managed", "min", "1", "managed-by", "example/controller"));
    }
    if (parameters.containsKey("with-secrets") || parameters.containsKey("first-call")) {
      all.putAll(Map.of("id", "example/probed", "url", "http://127.0.0.1:1/", "interval", "1h"));
    }
    if (parameters.containsKey("replace") && operation.equals("expect")) {
      all.put("id", "example/replace-" + parameters.get("replace"));
    } else if (operation.equals("expect")) {
      // The examples share an id, and a service beats under it.
      all.put("replace", "true");
    } else if (operation.equals("changeExpectation")) {
      String kind = all.containsKey("min") ? "group" : all.containsKey("url") ? "probe" : "job";
      all.put("id", parameters.getOrDefault("id", "changed/" + kind));
    }
    // A declaration takes a body only as secrets.
    return new Call(operation, all, operation.matches("expect|changeExpectation") ? 0 : bodyBytes);
  }

  @Example
  void shouldCallASessionBeyondTheLimitsInvalid() throws Exception {
    for (var bad :
        List.of(Map.of("grace", "32d"), Map.of("interval", "25h"), Map.of("id", "tcp:1"))) {
      assertThat(send(new Call("openSession", bad, 0))).as("%s", bad).isEqualTo(400);
    }
  }

  @Example
  void shouldKeepOddIdsIntact() throws Exception {
    for (String id : ODD_IDS) {
      beat(id);
      for (String path : List.of(encode(id), encode(id).replace("%2F", "/"))) {
        assertThat(NodeFixture.json(node, "/v1/clients/" + path).at("/id").asText()).isEqualTo(id);
        assertThat(NodeFixture.get(node, "/v1/traces/" + path).statusCode()).isEqualTo(200);
      }
      assertThat(NodeFixture.json(node, "/v1/clients?search=" + encode(id)).findValuesAsText("id"))
          .contains(id);
    }
  }

  @Example
  void shouldDocumentWhatTheResponsesOfOneNodeDoNotShow() {
    assertThat(schema("Verdict").getJsonArray("enum")).containsAll(names(Verdict.values()));
    assertThat(schema("NodeState").getJsonArray("enum")).containsAll(names(PeerState.values()));
    assertThat(
            schema("PastVerdict")
                .getJsonObject("properties")
                .getJsonObject("evidence")
                .getJsonArray("enum"))
        .containsAll(names(Evidence.values()));
    assertThat(
            schema("AlertTest")
                .getJsonObject("properties")
                .getJsonObject("receivers")
                .getJsonObject("items")
                .getJsonObject("properties")
                .getJsonObject("format")
                .getJsonArray("enum"))
        .containsExactlyElementsOf(AlertReceiver.Format.words());
    var peer = new SummaryResponse.Peer("n2", "ALIVE", true, 0.5, 120, 0.3, true);
    assertValid(JsonSchema.of(schema("Peer")), JsonObject.mapFrom(peer));
  }

  @Example
  void shouldStreamEventsAsDocumented() throws Exception {
    beat("streamed");
    NodeFixture.untilLast(node, "streamed", "ALIVE");
    try (BufferedReader stream = NodeFixture.stream(node, "/v1/events?after=0")) {
      JsonObject message = new JsonObject();
      for (String line = ""; !line.contains("\"streamed\""); ) {
        line = stream.readLine();
        String[] field = line.split(": ", 2);
        if (field[0].matches("event|id|data")) {
          message.put(field[0], field[0].equals("data") ? new JsonObject(field[1]) : field[1]);
        }
      }
      assertValid(JsonSchema.of(schema("StreamMessage")), message);
      assertThat(
              NodeFixture.json(node, "/openapi.json")
                  .at(
                      "/paths/~1v1~1events/get/responses/200/content/text~1event-stream/schema/$ref")
                  .asText())
          .endsWith("/StreamMessage");
    }
  }

  @Provide
  Arbitrary<Call> calls() {
    return Arbitraries.oneOf(
        contract.operations().stream()
            .filter(operation -> !operation.getParameters().isEmpty())
            .<Arbitrary<? extends Call>>map(OpenApiPropertyTest::callsOf)
            .toList());
  }

  private static Arbitrary<Call> callsOf(Operation operation) {
    Arbitrary<Map.Entry<String, String>> any =
        Arbitraries.of(operation.getParameters())
            .flatMap(
                parameter -> values(parameter).map(text -> Map.entry(parameter.getName(), text)));
    return Combinators.combine(any.list().ofMaxSize(4), Arbitraries.of(0, 1, 8, 64, 2000))
        .as((entries, bodyBytes) -> {
          Map<String, String> parameters = new HashMap<>();
          entries.forEach(entry -> parameters.put(entry.getKey(), entry.getValue()));
          return new Call(operation.getOperationId(), parameters, bodyBytes);
        });
  }

  private static Arbitrary<String> values(Parameter parameter) {
    if (parameter.getIn() == Location.HEADER) {
      return Arbitraries.strings().withChars("019az-").ofMaxLength(40);
    }
    Arbitrary<String> numbers =
        Combinators.combine(
                Arbitraries.integers().between(0, 100_000), Arbitraries.of("", "ms", "s", "h", "d"))
            .as((count, unit) -> count + unit);
    Arbitrary<String> untrusted =
        Arbitraries.oneOf(
            numbers,
            Arbitraries.of(ODD_IDS),
            Arbitraries.of(ODD_VALUES),
            Arbitraries.strings().ofMaxLength(50));
    // A parameter that is invalid without another one has no example.
    List<String> valid = examples(parameter);
    return (valid.isEmpty() ? untrusted : Arbitraries.oneOf(Arbitraries.of(valid), untrusted))
        // Without an id, the path belongs to another operation.
        .filter(text -> !text.isEmpty() || parameter.getIn() != Location.PATH);
  }

  /** Returns values that the document calls valid. */
  private static List<String> examples(Parameter parameter) {
    JsonObject schema = parameter.getOpenAPIModel().getJsonObject("schema");
    List<String> values = new ArrayList<>();
    for (String keyword : List.of("examples", "enum", "minimum", "maximum", "default")) {
      if (schema.getValue(keyword) instanceof JsonArray several) {
        several.forEach(value -> values.add(value.toString()));
      } else if (schema.containsKey(keyword)) {
        values.add(schema.getString(keyword));
      }
    }
    return schema.getString("type").equals("boolean") ? List.of("true", "false") : values;
  }

  private static void beat(String id) throws Exception {
    assertThat(send(new Call("putBeat", Map.of("id", id, "interval", "1h"), 8))).isEqualTo(200);
  }

  /** Sends a request, checks the response against the document and returns its status. */
  private static int send(Call call) throws Exception {
    AtomicInteger status = new AtomicInteger();
    NodeFixture.until(
        "an answer to " + call,
        () -> {
          HttpResponse<?> response = sendOnce(call);
          status.set(response.statusCode());
          // On a busy machine, the node asks its callers to come back.
          return status.get() != 503 || response.headers().firstValue("retry-after").isEmpty();
        });
    return status.get();
  }

  private static HttpResponse<?> sendOnce(Call call) throws Exception {
    Operation operation = contract.operation(call.operationId());
    var response = HTTP.send(request(operation, call), HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = response.body()) {
      Response documented = operation.getResponse(response.statusCode());
      assertThat(documented).as("%s is documented", response).isNotNull();
      String type = response.headers().firstValue("content-type").orElseThrow().split(";", -1)[0];
      assertThat(documented.getContent()).containsKey(type);
      if (type.endsWith("json")) {
        assertValid(
            documented.getContent().get(type).getSchema(),
            Buffer.buffer(body.readAllBytes()).toJsonObject());
      }
    }
    return response;
  }

  private static HttpRequest request(Operation operation, Call call) {
    HttpRequest.Builder request = HttpRequest.newBuilder();
    String id = encode(call.parameters().getOrDefault("id", "shop/web-0"));
    String path = operation.getOpenAPIPath().replace("{id}", id);
    StringJoiner uri = new StringJoiner("&", "http://" + node.info().http() + path + "?", "");
    Map<String, Location> places = new HashMap<>();
    operation.getParameters().forEach(known -> places.put(known.getName(), known.getIn()));
    call.parameters()
        .forEach((name, value) -> {
          if (places.get(name) == Location.HEADER) {
            request.header(name, value);
          } else if (places.get(name) != Location.PATH) {
            uri.add(name + "=" + encode(value));
          }
        });
    if (places.get("id") == Location.QUERY && !call.parameters().containsKey("id")) {
      uri.add("id=" + id);
    }
    byte[] body = new byte[operation.getRequestBody() == null ? 0 : call.bodyBytes()];
    if (call.operationId().matches("apply|diff") && call.bodyBytes() <= 8) {
      body = "expectations: [{id: example/applied, min: 2}]".getBytes(StandardCharsets.UTF_8);
    }
    if (operation.getOpenAPIPath().startsWith("/v1/admin/")) {
      request.setHeader("authorization", NodeFixture.asOwnUser(node));
    }
    return request
        .uri(URI.create(uri.toString()))
        .method(operation.getHttpMethod().name(), HttpRequest.BodyPublishers.ofByteArray(body))
        .timeout(Duration.ofSeconds(NodeFixture.LIMIT_SECONDS))
        .build();
  }

  private static void assertValid(JsonSchema schema, JsonObject value) {
    OutputUnit result = contract.getSchemaRepository().validator(schema).validate(value);
    assertThat(result.getValid()).as(() -> result + " for " + value).isTrue();
  }

  private static JsonObject schema(String name) {
    return contract
        .getRawContract()
        .getJsonObject("components")
        .getJsonObject("schemas")
        .getJsonObject(name);
  }

  private static List<String> names(Enum<?>[] values) {
    return Arrays.stream(values).map(Enum::name).toList();
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
