package io.phial.client;

import io.phial.client.access.AccessErrorText;
import io.phial.client.access.Credentials;
import io.phial.client.access.NodeApi;
import io.phial.client.access.NodeList;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Sends {@code POST /v1/sessions}. Blocking and thread-safe. */
record SessionApi(NodeList nodes, Credentials credentials) {
  static final SessionApi NONE = new SessionApi(NodeList.EMPTY, Credentials.NONE);

  private static final int READ_MILLIS = 5_000;
  private static final int TRIES_MAX = 4;
  private static final int BODY_BYTES_MAX = 4_096;

  /** A node answered, but gave no session. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    final long retryAfterNanos;

    RefusedException(String message, long retryAfterNanos) {
      super(message);
      this.retryAfterNanos = retryAfterNanos;
    }
  }

  boolean isSet() {
    return !nodes.endpoints().isEmpty();
  }

  /** Tries the nodes in random order until one answers. The result holds the key: never log it. */
  String post(String target) throws IOException {
    IOException failure = new IOException("cannot resolve any of " + nodes.endpoints());
    for (NodeApi node : NodeApi.resolve(nodes, credentials).stream().limit(TRIES_MAX).toList()) {
      try {
        return post(node, target);
      } catch (RefusedException e) {
        throw e;
      } catch (IOException e) {
        failure = new IOException(problem(node, AccessErrorText.describe(e)), e);
      }
    }
    throw failure;
  }

  private static String post(NodeApi node, String target) throws IOException {
    HttpURLConnection request = node.request(target, READ_MILLIS);
    try {
      request.setRequestMethod("POST");
      request.setRequestProperty("Connection", "close");
      request.setDoOutput(true);
      request.getOutputStream().close();
      if (request.getResponseCode() != 200) {
        long askedNanos = TimeUnit.SECONDS.toNanos(request.getHeaderFieldInt("Retry-After", 0));
        throw new RefusedException(
            problem(node, AccessErrorText.describe(request)),
            Math.max(askedNanos, Backoff.REFUSED_NANOS));
      }
      try (InputStream body = request.getInputStream()) {
        return new String(body.readNBytes(BODY_BYTES_MAX), StandardCharsets.UTF_8);
      }
    } finally {
      request.disconnect();
    }
  }

  private static String problem(NodeApi node, String why) {
    return "no session from " + node.address() + ": " + why;
  }
}
