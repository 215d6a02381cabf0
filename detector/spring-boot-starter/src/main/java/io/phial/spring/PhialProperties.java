package io.phial.spring;

import io.phial.client.access.CredentialsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/** The properties that spring-configuration-metadata.json describes. */
record PhialProperties(
    @DefaultValue List<String> nodes,
    @Nullable String id,
    @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration busyLimit,
    @Nullable Integer failures,
    @Nullable String checkPath,
    @Nullable String watch,
    @DefaultValue List<String> watchNodes,
    @Nullable String token,
    @Nullable String tokenFile,
    @Nullable String caFile) {

  <B extends CredentialsBuilder<B>> B withCredentials(B builder) {
    if (token != null && !token.isEmpty()) {
      builder.token(token);
    }
    if (tokenFile != null && !tokenFile.isEmpty()) {
      builder.tokenFile(Path.of(tokenFile));
    }
    if (caFile != null && !caFile.isEmpty()) {
      builder.caFile(Path.of(caFile));
    }
    return builder;
  }

  List<String> apis() {
    if (!watchNodes.isEmpty()) {
      return watchNodes;
    }
    // HTTPS has no default port, and plain HTTP would expose the token.
    if (nodes.get(0).startsWith("tls://")) {
      throw new IllegalArgumentException("phial.watch-nodes must be set when phial.nodes uses TLS");
    }
    return nodes.stream().map(node -> node.replaceFirst(":\\d+$", ":8080")).toList();
  }

  /** Leaves out the token. */
  @Override
  public String toString() {
    return "phial.nodes=" + nodes;
  }
}
