package io.phial.chaos.container;

import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.time.Duration;
import java.util.List;

/** Issues tokens for the containers, which have no Kubernetes API server to do it. */
final class PodTokens {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();

  /** May beat for and read every client. */
  static final String HARNESS = issue("harness", "*");

  /** The namespace of the watched program. */
  static final String NAMESPACE = "shop";

  /** Has the rights of a service account in {@link #NAMESPACE}. */
  static final String SERVICE_ACCOUNT = issue("web", NAMESPACE + "/");

  private PodTokens() {}

  /** Returns the chart values that make nodes accept these tokens. */
  static String values() {
    return "secrets: {jwks: {value: '" + ISSUER.jwks().replace("\n", "") + "'}}";
  }

  private static String issue(String subject, String prefix) {
    long expiry = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
    return ISSUER.issue(new Rights(subject, List.of(prefix), List.of(prefix), false, expiry));
  }
}
