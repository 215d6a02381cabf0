package io.phial.node.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.phial.client.access.AccessProblems;
import io.phial.client.access.Credentials;
import io.phial.common.AddressCharacterException;
import io.phial.node.config.Url;
import io.phial.node.ingress.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options and HTTP client for commands that query a running node. */
final class ApiOptions {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String VARIABLE = "PHIAL_NODE";
  private static final String DEFAULT = "http://127.0.0.1:8080";

  private static final String ADVICE =
      "; start a node with 'phial node', or set --node or PHIAL_NODE to the http.port of one (8080 by default), or to https://HOST:PORT for its http.tls-port";

  private static final int CONNECT_MILLIS = 5000;

  /** Longer than the largest {@code http.event-keep-alive}. */
  private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(6);

  private String api;
  private String source = VARIABLE;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Mixin private CredentialOptions access;

  ApiOptions(Map<String, String> environment) {
    access = new CredentialOptions(environment);
    String given = environment.getOrDefault(VARIABLE, "");
    api = given.isEmpty() ? DEFAULT : given;
  }

  @Option(
      names = "--node",
      paramLabel = "URL",
      description = {"The HTTP API of any node.", "Default: " + VARIABLE + " or " + DEFAULT})
  void node(String url) {
    api = url;
    source = "--node";
  }

  /** The server answered with status 404. */
  static final class NotFoundException extends IOException {
    private static final long serialVersionUID = 1;

    NotFoundException(String message) {
      super(message);
    }
  }

  Fields client(String id) throws IOException {
    return call("GET", "/v1/clients/" + encoded(id));
  }

  Fields groups(String prefix, int limit) throws IOException {
    return list("/v1/groups?limit=" + limit + parameter("prefix", prefix), "groups");
  }

  /** Gets an answer that must have a list with this name. */
  Fields list(String path, String name) throws IOException {
    Fields answer = call("GET", path);
    if (!answer.has(name)) {
      throw new IOException(api + " sent no " + name + ADVICE);
    }
    return answer;
  }

  /** Returns {@code &name=value}, or nothing for an absent or empty value. */
  static String parameter(String name, @Nullable Object value) {
    return value == null || value.equals("") ? "" : "&" + name + "=" + encoded(value.toString());
  }

  static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Sends a request and parses the JSON response.
   *
   * @throws IOException with a user-facing message if the request fails
   */
  Fields call(String method, String path) throws IOException {
    HttpURLConnection request = request(path, "application/json", TIMEOUT);
    request.setRequestMethod(method);
    try (InputStream body = send(request)) {
      return Fields.parse(body.readAllBytes());
    } catch (JsonProcessingException e) {
      throw new IOException(api + " sent no JSON" + ADVICE, e);
    }
  }

  /** Opens a file that the node makes while it sends it. */
  InputStream download(String path, String type) throws IOException {
    return send(request(path, type, STREAM_TIMEOUT));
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
    authorize(request, access.credentials(spec.commandLine()));
    return request;
  }

  private static void authorize(HttpURLConnection request, Credentials credentials)
      throws IOException {
    if (credentials.hasToken()) {
      request.setRequestProperty("authorization", "Bearer " + credentials.token());
    }
    if (request instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(credentials.tlsContext().getSocketFactory());
    } else if (credentials.hasToken()) {
      var node = new InetSocketAddress(request.getURL().getHost(), 0);
      if (!node.isUnresolved()) {
        credentials.warnIfExposed(node.getAddress());
      }
    }
  }

  String base() {
    String hint = "";
    try {
      // An address copied from the live page ends in a fragment.
      String bare = api.replaceFirst("/*(#.*)?$", "");
      String url =
          bare.contains("://") ? bare : "http://" + bare.replaceFirst("^[\\w.-]+$", "$0:8080");
      if (Url.parse(url).isHttp() && !url.contains("?")) {
        return url;
      }
    } catch (IllegalArgumentException e) {
      hint = AddressCharacterException.hint(e);
    }
    hint += api.matches(".*[@?].*") ? "; pass a token with --token-file or PHIAL_TOKEN" : "";
    throw new ParameterException(
        spec.commandLine(),
        source + " must be a URL such as http://127.0.0.1:8080, was " + api + hint);
  }

  private InputStream send(HttpURLConnection request) throws IOException {
    int status;
    try {
      status = request.getResponseCode();
    } catch (SSLException e) {
      throw new IOException(api + ": " + AccessProblems.withAdvice(AccessProblems.describe(e)), e);
    } catch (IOException e) {
      throw new IOException(api + ": " + AccessProblems.describe(e) + ADVICE, e);
    }
    if (status < 0) {
      throw new IOException(api + " does not speak HTTP" + ADVICE);
    }
    if (status == 200) {
      return request.getInputStream();
    }
    String problem = AccessProblems.describe(request);
    if (status == 401 || status == 403) {
      throw new IOException(api + ": " + AccessProblems.withAdvice(problem));
    }
    // The node names its parameter, but the user typed an option.
    String option = "--" + problem.replaceFirst("^interval ", "every ");
    if (status == 400 && spec.findOption(option.split(" ", 2)[0]) != null) {
      throw new ParameterException(spec.commandLine(), option);
    }
    if (!Problem.CONTENT_TYPE.equals(request.getContentType()) || problem.equals("no such path")) {
      problem = api + ": " + problem + ADVICE;
    }
    throw status == 404 ? new NotFoundException(problem) : new IOException(problem);
  }
}
