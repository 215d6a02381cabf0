package io.phial.node.config;

import io.phial.membership.wire.SealKind;
import java.util.List;
import java.util.stream.Stream;

/**
 * Whose tokens and certificates a node accepts.
 *
 * @param jwks files and URLs with the keys of tokens that declare their rights
 * @param issuers providers of such tokens, each as {@code URL} or {@code ISSUER=KEYS}
 * @param audience a provider's token must name one of these
 * @param rightsClaims the claims that hold entries such as {@code beat:shop/}
 * @param kubernetesJwks file or URL with the keys of service account tokens; empty for none
 * @param kubernetesDelegates service accounts that may beat for their whole namespace
 * @param acceptsCertificates whether a client CA is configured
 * @param machineAccount the service account of the machines' agents; empty for none
 * @param controllerAccount the service account of the controller; empty for none
 */
public record AuthSettings(
    List<String> jwks,
    List<String> issuers,
    List<String> audience,
    List<String> rightsClaims,
    String kubernetesJwks,
    List<String> kubernetesDelegates,
    boolean acceptsCertificates,
    String machineAccount,
    String controllerAccount) {
  /** Where an issuer describes itself, below its URL. */
  public static final String DISCOVERY_PATH = "/.well-known/openid-configuration";

  /** True if callers need credentials. */
  public boolean isEnabled() {
    return !jwks.isEmpty()
        || !issuers.isEmpty()
        || !kubernetesJwks.isEmpty()
        || acceptsCertificates;
  }

  static AuthSettings read(ConfigRules rules) {
    return new AuthSettings(
        rules.of(Settings.AUTH_JWKS),
        rules.of(Settings.AUTH_ISSUERS),
        rules.of(Settings.AUTH_AUDIENCE),
        rules.of(Settings.AUTH_RIGHTS_CLAIMS),
        rules.of(Settings.AUTH_KUBERNETES_JWKS),
        rules.of(Settings.AUTH_KUBERNETES_DELEGATES),
        !rules.of(Settings.TLS_CLIENT_CA).isEmpty(),
        rules.of(Settings.MACHINES_ACCOUNT),
        rules.of(Settings.AUTH_KUBERNETES_CONTROLLER));
  }

  /** Refuses a node that other hosts can reach without credentials, unless that is intended. */
  void check(ConfigRules rules, List<String> problems, List<String> warnings) {
    if (acceptsCertificates && rules.of(Settings.TLS_CERT).isEmpty()) {
      rules.violated(Settings.TLS_CLIENT_CA, "used together with tls.cert and tls.key");
    }
    if (!machineAccount.isEmpty() && kubernetesJwks.isEmpty()) {
      rules.violated(Settings.MACHINES_ACCOUNT, "used together with auth.kubernetes-jwks");
    }
    if (Stream.of(jwks, issuers)
        .flatMap(List::stream)
        .anyMatch(url -> url.contains(DISCOVERY_PATH))) {
      problems.add("give a provider's URL in auth.issuers, and without " + DISCOVERY_PATH);
    }
    if (!rules.of(Settings.AUTH_SIGN_IN_CLIENT).isEmpty()
        && (rules.publicUrl().isEmpty()
            || issuers.isEmpty()
            || !issuers.get(0).startsWith("http"))) {
      rules.violated(
          Settings.AUTH_SIGN_IN_CLIENT,
          "used together with http.public-url and a provider's URL in auth.issuers");
    }
    String secretFile = rules.of(Settings.AUTH_SIGN_IN_SECRET_FILE);
    if (!secretFile.isEmpty() && PrivateFiles.read(secretFile).isEmpty()) {
      rules.unusableFile(
          Settings.AUTH_SIGN_IN_SECRET_FILE, "a readable file with the client's secret");
    }
    boolean mayBeOpen = rules.of(Settings.AUTH_OPEN);
    if (mayBeOpen && isEnabled()) {
      warnings.add("auth.open is ignored because signing keys or a client CA are configured");
    }
    String exposed =
        Stream.of(Settings.NODE_BIND, Settings.NODE_ADVERTISE)
            .filter(address ->
                !rules.of(address).isEmpty() && !ValueTypes.isLoopback(rules.of(address)))
            .map(address -> address.name() + " is " + rules.of(address))
            .findFirst()
            .orElse("");
    if (exposed.isEmpty()) {
      return;
    }
    if (rules.of(Settings.GOSSIP_SEAL) != SealKind.SEALED && (isEnabled() || !mayBeOpen)) {
      rules.violated(
          Settings.GOSSIP_SEAL,
          "sealed because " + exposed + " (only a node that runs with auth.open may differ)");
    }
    boolean hasSecret =
        !rules.of(Settings.CLIENTS_SECRET).isEmpty()
            || !rules.of(Settings.CLIENTS_SECRET_FILE).isEmpty()
            || rules.keepsOwnSecrets();
    if (mayBeOpen && !isEnabled()) {
      warnings.add(
          "auth.open is true and "
              + exposed
              + ": anyone who reaches this node can read and change every verdict");
    } else if (!isEnabled() || !hasSecret) {
      problems.add(refusal(exposed, !isEnabled(), !hasSecret));
    }
  }

  private static String refusal(String exposed, boolean needsKeys, boolean needsSecret) {
    String missing =
        needsKeys && needsSecret
            ? "auth.jwks and clients.secret"
            : needsKeys ? "auth.jwks" : "clients.secret";
    return missing
        + " must be set because "
        + exposed
        + ", which other hosts can reach."
        + "\nCreate the keys once, then add these options on every node:"
        + "\n  phial keygen"
        + (needsKeys ? " --tokens keys" : "")
        + (needsSecret ? " --secret keys/clients-secret" : "")
        + "\n  phial node ..."
        + (needsKeys ? " --auth-jwks keys/jwks.json" : "")
        + (needsSecret ? " --clients-secret-file keys/clients-secret" : "")
        + (needsKeys
            ? "\nTo run without access control on a trusted network, add --auth-open."
            : "");
  }
}
