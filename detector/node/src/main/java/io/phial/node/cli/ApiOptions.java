package io.phial.node.cli;

import static io.phial.client.access.NodeApi.encoded;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.phial.Endpoint;
import io.phial.client.access.AccessErrorText;
import io.phial.client.access.Credentials;
import io.phial.client.access.PortKind;
import io.phial.node.auth.AdminToken;
import io.phial.node.config.Url;
import io.phial.node.ingress.HttpProblem;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options and HTTP client for commands that query a running node. */
final class ApiOptions {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final String ADVICE =
      "; start a node with 'phial node', or set --node or PHIAL_NODE to the http.port of one (8080 by default), or to https://HOST:PORT for its http.tls-port";

  private static final String BEAT_PORT =
      " is a node's port for heartbeats (tcp.port), and this command needs its http.port (8080 by default); set --node or PHIAL_NODE to HOST:HTTP-PORT or HOST:TCP-PORT:HTTP-PORT, which work for every command";

  private static final int CONNECT_MILLIS = 5000;

  /** A node may need minutes to copy a large database. */
  private static final Duration DOWNLOAD_TIMEOUT = Duration.ofMinutes(6);

  /** A large file may wait for others. */
  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(2);

  @Mixin private NodeOption nodes;

  /** The node that was asked last, and its place in the list. */
  private String api = "";

  private int current;

  /** By node, what the next request to it sends instead of a token. */
  private final Map<String, String> adminProofs = new HashMap<>();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Mixin private CredentialOptions access;

  ApiOptions(Map<String, String> environment) {
    access = new CredentialOptions(environment);
    nodes = new NodeOption(environment);
  }

  /** The server answered with status 404. */
  static final class NotFoundException extends IOException {
    private static final long serialVersionUID = 1;

    NotFoundException(String message) {
      super(message);
    }
  }

  JsonFields client(String id) throws IOException {
    return call("GET", "/v1/clients/" + encoded(id));
  }

  JsonFields groups(String prefix, int limit) throws IOException {
    return list("/v1/groups?limit=" + limit + parameter("prefix", prefix), "groups");
  }

  /** Gets an answer that must have a list with this name. */
  JsonFields list(String path, String name) throws IOException {
    JsonFields answer = call("GET", path);
    if (!answer.has(name)) {
      throw new IOException(api + " sent no " + name + ADVICE);
    }
    return answer;
  }

  /** Returns {@code &name=value}, or nothing for an absent or empty value. */
  static String parameter(String name, @Nullable Object value) {
    return value == null || value.equals("") ? "" : "&" + name + "=" + encoded(value.toString());
  }

  /**
   * Sends a request and parses the JSON response.
   *
   * @throws IOException with a user-facing message if the request fails
   */
  JsonFields call(String method, String path) throws IOException {
    return call(method, path, null);
  }

  /** As above, with a text as the request's body. */
  JsonFields call(String method, String path, byte @Nullable [] text) throws IOException {
    try (InputStream body = send(connect(method, path, "application/json", TIMEOUT, null, text))) {
      return JsonFields.parse(body.readAllBytes());
    } catch (JsonProcessingException e) {
      throw new IOException(api + " sent no JSON" + ADVICE, e);
    }
  }

  /** Posts a file. Returns the answer, or a refusal that lists the file's {@code errors}. */
  JsonFields upload(String path, byte[] file) throws IOException {
    HttpURLConnection request =
        connect("POST", path, "application/json", UPLOAD_TIMEOUT, null, file);
    boolean isRefused = status(request) == 400 || status(request) == 409;
    try (InputStream body = isRefused ? request.getErrorStream() : send(request)) {
      JsonFields answer = JsonFields.parse(body == null ? new byte[0] : body.readAllBytes());
      if (isRefused && !answer.has("errors")) {
        throw new IOException(answer.text("detail"));
      }
      return answer;
    } catch (JsonProcessingException e) {
      throw new IOException(api + " sent no JSON" + ADVICE, e);
    }
  }

  /** Opens a file that the node makes while it sends it. */
  InputStream download(String path, String type) throws IOException {
    return send(connect("GET", path, type, DOWNLOAD_TIMEOUT, null, null));
  }

  /** Opens the stream of events. A read of a quiet stream can time out. */
  InputStream stream(String path, @Nullable String lastEventId) throws IOException {
    return send(connect("GET", path, "text/event-stream", TIMEOUT, lastEventId, null));
  }

  /** Sends a request. If the node refuses it, but this user has its admin token, sends it again. */
  private HttpURLConnection connect(
      String method,
      String path,
      String accept,
      Duration timeout,
      @Nullable String lastEventId,
      byte @Nullable [] text)
      throws IOException {
    HttpURLConnection request = connectToAny(method, path, accept, timeout, lastEventId, text);
    String proof = status(request) == 401 ? adminProof(request) : null;
    if (proof == null) {
      return request;
    }
    adminProofs.put(api, proof);
    return connectToAny(method, path, accept, timeout, lastEventId, text);
  }

  /** Returns what proves that this user runs the node that has refused a request, or null. */
  private static @Nullable String adminProof(HttpURLConnection refused) {
    String file = refused.getHeaderField(AdminToken.FILE_HEADER);
    URL url = refused.getURL();
    try {
      InetAddress node = InetAddress.getByName(url.getHost());
      // Another machine has no say in which file is opened here.
      return file != null
              && (node.isLoopbackAddress() || NetworkInterface.getByInetAddress(node) != null)
          ? AdminToken.readProof(
              Path.of(URLDecoder.decode(file, StandardCharsets.UTF_8)),
              node.getHostAddress(),
              url.getPort() < 0 ? url.getDefaultPort() : url.getPort())
          : null;
    } catch (IOException | IllegalArgumentException e) {
      return null; // The node's refusal says what to do.
    }
  }

  /** Tries the next node if one does not answer. A change is sent only once. */
  private HttpURLConnection connectToAny(
      String method,
      String path,
      String accept,
      Duration timeout,
      @Nullable String lastEventId,
      byte @Nullable [] text)
      throws IOException {
    for (int left = nodes.apis(spec.commandLine()).size() - 1; ; left--) {
      HttpURLConnection request = request(path, accept, timeout);
      request.setRequestMethod(method);
      if (lastEventId != null) {
        request.setRequestProperty("last-event-id", lastEventId);
      }
      if (text != null) {
        request.setDoOutput(true);
        request.setRequestProperty("content-type", "text/plain; charset=utf-8");
      }
      try {
        request.connect();
        if (text != null) {
          // This only fills a buffer.
          request.getOutputStream().write(text);
        }
        if (method.equals("GET")) {
          // The kernel of a frozen node still accepts connections.
          request.getResponseCode();
        }
        return request;
      } catch (IOException e) {
        if (left == 0) {
          throw unreached(e);
        }
        current = (current + 1) % nodes.apis(spec.commandLine()).size();
      }
    }
  }

  private IOException unreached(IOException e) {
    // The JDK has no class of its own for an answer that is not HTTP.
    if (e.getClass() == IOException.class && isBeatPort()) {
      return new IOException(api + BEAT_PORT, e);
    }
    String problem = AccessErrorText.describe(e);
    return new IOException(
        api
            + ": "
            + (e instanceof SSLException ? AccessErrorText.withAdvice(problem) : problem + ADVICE),
        e);
  }

  private boolean isBeatPort() {
    Url url = Url.parse(api);
    return PortKind.ask(new Endpoint(url.bareHost(), url.usedPort())) == PortKind.HEARTBEATS;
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
    request.setRequestProperty(AdminToken.FILE_HEADER, "?");
    // It is used once, because the node makes a new token when it starts again.
    String proof = adminProofs.remove(api);
    if (proof != null) {
      request.setRequestProperty("authorization", "Bearer " + proof);
    }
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
    api = nodes.apis(spec.commandLine()).get(current);
    return api;
  }

  private int status(HttpURLConnection request) throws IOException {
    try {
      return request.getResponseCode();
    } catch (IOException e) {
      throw unreached(e);
    }
  }

  private InputStream send(HttpURLConnection request) throws IOException {
    int status = status(request);
    if (status < 0) {
      throw new IOException(
          api + (isBeatPort() ? BEAT_PORT : " does not answer with HTTP" + ADVICE));
    }
    if (status == 200) {
      return request.getInputStream();
    }
    String problem = AccessErrorText.describe(request);
    if (status == 401 || status == 403) {
      // An open node takes no token from 'phial token', and has said what it wants.
      boolean isOpen = problem.contains(AdminToken.FILE_NAME);
      throw new IOException(api + ": " + (isOpen ? problem : AccessErrorText.withAdvice(problem)));
    }
    // The node names its parameter, but the user typed an option.
    String option = "--" + problem.replaceFirst("^interval ", "every ");
    if (status == 400 && spec.findOption(option.split(" ", 2)[0]) != null) {
      throw new ParameterException(spec.commandLine(), option);
    }
    if (!HttpProblem.CONTENT_TYPE.equals(request.getContentType())
        || problem.equals("no such path")) {
      problem = api + ": " + problem + ADVICE;
    }
    throw status == 404 ? new NotFoundException(problem) : new IOException(problem);
  }
}
