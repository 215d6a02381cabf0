package io.phial.node.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.phial.core.wire.AddressCharacterException;
import io.phial.node.config.Url;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options and HTTP client for commands that query a running node. */
final class ApiOptions {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final JsonMapper MAPPER = JsonMapper.builder().build();

  private static final int CONNECT_MILLIS = 5000;

  /** Longer than the largest {@code http.event-keep-alive}. */
  private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(6);

  @Option(
      names = "--api",
      paramLabel = "URL",
      description = "A node's HTTP API (default: ${DEFAULT-VALUE}).")
  private String api = "http://127.0.0.1:8080";

  @Option(names = "--json", description = "Print JSON.")
  private boolean isJson;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  boolean isJson() {
    return isJson;
  }

  /**
   * Sends a GET request and parses the JSON response.
   *
   * @throws IOException with a user-facing message if the request fails
   */
  JsonNode get(String path) throws IOException {
    try (InputStream body = send(request(path, "application/json", TIMEOUT))) {
      return MAPPER.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IOException(api + " must be the HTTP API of a Phial node: it sent no JSON", e);
    }
  }

  /** Opens the stream of events. */
  InputStream stream(String path, @Nullable String lastEventId) throws IOException {
    HttpURLConnection request = request(path, "text/event-stream", STREAM_TIMEOUT);
    if (lastEventId != null) {
      request.setRequestProperty("last-event-id", lastEventId);
    }
    return send(request);
  }

  // The JDK's newer HttpClient rejects host names with an underscore.
  private HttpURLConnection request(String path, String accept, Duration timeout)
      throws IOException {
    var request = (HttpURLConnection) URI.create(base() + path).toURL().openConnection();
    request.setConnectTimeout(CONNECT_MILLIS);
    request.setReadTimeout((int) timeout.toMillis());
    request.setInstanceFollowRedirects(false);
    request.setRequestProperty("accept", accept);
    return request;
  }

  private String base() {
    String hint = "";
    try {
      if (Url.parse(api).isHttp()) {
        return api.replaceAll("/+$", "");
      }
    } catch (IllegalArgumentException e) {
      hint = AddressCharacterException.hint(e);
    }
    throw new ParameterException(
        spec.commandLine(), "--api must be a URL such as http://127.0.0.1:8080, was " + api + hint);
  }

  private InputStream send(HttpURLConnection request) throws IOException {
    int status;
    try {
      status = request.getResponseCode();
    } catch (IOException e) {
      throw new IOException("no answer from " + api + ": " + cause(e), e);
    }
    if (status == 200) {
      return request.getInputStream();
    }
    try (InputStream body = request.getErrorStream()) {
      throw new IOException(
          error(
              status,
              body == null ? "" : new String(body.readNBytes(4096), StandardCharsets.UTF_8)));
    }
  }

  private static String cause(IOException e) {
    if (e instanceof UnknownHostException) {
      return "no such host";
    }
    return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
  }

  private static String error(int status, String body) {
    try {
      JsonNode error = MAPPER.readTree(body).path("error");
      if (error.isTextual()) {
        return error.textValue();
      }
    } catch (JsonProcessingException e) {
      // The body is not a Phial error, so report only the status.
    }
    return "the node answered with status " + status;
  }
}
