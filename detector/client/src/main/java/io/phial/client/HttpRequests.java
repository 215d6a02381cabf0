package io.phial.client;

import io.phial.client.HttpProtocol.Answer;
import io.phial.client.HttpProtocol.Request;
import io.phial.client.access.AccessErrorText;
import io.phial.client.access.Credentials;
import io.phial.client.access.NodeApi;
import io.phial.client.access.NodeList;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes the requests of an {@link HttpProtocol} on another thread, because they block. */
final class HttpRequests {
  private static final int BODY_BYTES_MAX = 4_096;
  private static final Pattern INTERVAL = Pattern.compile("\"intervalMs\":(\\d{1,10})");

  private final ClientChannel channel;
  private final HttpProtocol protocol;
  private final NodeList nodes;
  private final Credentials credentials;

  /** The addresses of the current node that have not failed. One request at a time uses them. */
  private final Deque<NodeApi> addresses = new ConcurrentLinkedDeque<>();

  private volatile int node;

  HttpRequests(
      ClientChannel channel,
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      NodeList nodes,
      Credentials credentials) {
    this.channel = channel;
    this.nodes = nodes;
    this.credentials = credentials;
    this.protocol = new HttpProtocol(options, listener, random, this::send);
  }

  HttpProtocol protocol() {
    return protocol;
  }

  private void send(Request request) {
    WorkerPools.REQUESTS.execute(() -> {
      Answer answer = answer(request);
      channel.submit(() -> protocol.onAnswer(answer, System.nanoTime()));
    });
  }

  private Answer answer(Request request) {
    if (node != request.node() || addresses.isEmpty()) {
      node = request.node();
      addresses.clear();
      addresses.addAll(NodeApi.resolve(nodes.only(node), credentials));
    }
    NodeApi api = addresses.poll();
    if (api == null) {
      return new Answer(0, "unknown host", 0);
    }
    try {
      Answer answer = exchange(api, request);
      if (answer.status() < 500) {
        addresses.addFirst(api);
      }
      return answer;
    } catch (IOException | RuntimeException e) {
      return new Answer(0, AccessErrorText.describe(e), 0);
    }
  }

  private static Answer exchange(NodeApi api, Request request) throws IOException {
    HttpURLConnection connection = api.request(request.target(), request.timeoutMillis());
    connection.setRequestMethod(request.method());
    if (request.method().equals("PUT")) {
      connection.setDoOutput(true);
      connection.getOutputStream().write(request.body().getBytes(StandardCharsets.UTF_8));
    }
    int status = connection.getResponseCode();
    if (status != 200) {
      return new Answer(Math.max(0, status), AccessErrorText.describe(connection), 0);
    }
    try (InputStream body = connection.getInputStream()) {
      String text = new String(body.readNBytes(BODY_BYTES_MAX), StandardCharsets.UTF_8);
      Matcher interval = INTERVAL.matcher(text);
      // A proxy's own page, such as that of a sign-in, confirms nothing.
      return text.startsWith("{\"id\":")
          ? new Answer(status, "", interval.find() ? Long.parseLong(interval.group(1)) : 0)
          : new Answer(0, "not a Phial node", 0);
    }
  }
}
