package io.phial.agent;

import io.phial.client.access.AccessErrorText;
import io.phial.client.access.NodeApi;
import io.phial.client.access.NodeList;
import io.phial.common.Nanos;
import io.phial.protocol.ProtocolTimes;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Calls {@code /v1/ejections}, and stays with a node while it answers. Not thread-safe. */
final class EjectionRequests {
  private static final Pattern GRANT = Pattern.compile("\"grantMs\":(\\d{1,5})\\b");
  private static final Pattern KEEP = Pattern.compile("\"keepMs\":(\\d{1,5})\\b");

  private final AgentConfig config;
  private @Nullable NodeApi preferred;

  EjectionRequests(AgentConfig config) {
    this.config = config;
  }

  EjectionLease.Grant ask(String state, boolean isEjected, Readiness.ProbeStatus probe)
      throws IOException {
    NodeApi node = preferred;
    preferred = null;
    if (node == null) {
      NodeList nodes = config.nodes().findApis();
      node =
          NodeApi.resolve(nodes, config.credentials()).stream()
              .findFirst()
              .orElseThrow(() -> new IOException("cannot resolve any of " + nodes.endpoints()));
    }
    String id = NodeApi.encoded(config.id());
    HttpURLConnection request =
        node.request(
            String.format(
                Locale.ROOT,
                "/v1/ejections/%s?state=%s&ejected=%b&unready=%b&available-ms=%d&failing-ms=%d",
                id,
                state,
                isEjected,
                probe.isUnready(),
                millis(probe.availableNanos()),
                millis(probe.failingNanos())),
            ProtocolTimes.EJECTION_ANSWER_MILLIS);
    request.setRequestMethod("PUT");
    if (request.getResponseCode() != 200) {
      throw new IOException(AccessErrorText.describe(request));
    }
    try (InputStream body = request.getInputStream()) {
      String answer = new String(body.readNBytes(4_096), StandardCharsets.UTF_8);
      Matcher grant = GRANT.matcher(answer);
      Matcher keep = KEEP.matcher(answer);
      if (!grant.find()) {
        throw new IOException("the answer has no grantMs");
      }
      preferred = node;
      return new EjectionLease.Grant(
          Long.parseLong(grant.group(1)), keep.find() ? Long.parseLong(keep.group(1)) : 0);
    }
  }

  private static int millis(long nanos) {
    return Math.clamp(nanos / Nanos.MILLI, 0, Integer.MAX_VALUE);
  }
}
