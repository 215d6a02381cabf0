package io.phial.node.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.membership.wire.KeyRing;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The chart's Job. It creates the Secrets that are missing and publishes the CA. It never changes a
 * Secret, so it may be repeated, interrupted at any step, or run twice at once.
 */
public final class KeyGenerationJob {
  private static final int ATTEMPTS_MAX = 10;
  private static final long RETRY_MILLIS = 2_000;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The objects of the release's namespace. */
  public interface Namespace {
    /** Calls the API for a path such as {@code secrets/a}. Returns null if a GET finds nothing. */
    @Nullable JsonObject send(String method, String path, @Nullable JsonObject body)
        throws IOException;
  }

  private final JsonObject plan;
  private final Namespace namespace;
  private final String prefix;

  /** Takes the JSON that the chart's {@code keys.yaml} passes as the only argument. */
  public KeyGenerationJob(String plan, Namespace namespace) {
    this.plan = new JsonObject(plan);
    this.namespace = namespace;
    this.prefix = this.plan.getString("name") + "-";
  }

  /** Runs in a pod, and exits with 1 if the keys are not ready. */
  public static void main(String[] args) throws Exception {
    KubernetesApi api = KubernetesApi.inPod();
    String base = "/api/v1/namespaces/" + new JsonObject(args[0]).getString("namespace") + "/";
    Namespace namespace =
        (method, path, body) -> {
          try {
            return api.send(method, base + path, body);
          } catch (KubernetesApi.RefusedException e) {
            if (e.status() == 404 && method.equals("GET")) {
              return null;
            }
            throw e;
          }
        };
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      try {
        new KeyGenerationJob(args[0], namespace).run();
        System.out.println("the keys are ready");
        return;
      } catch (IOException e) {
        // The role may not be in effect yet, or another instance has just created the same Secret.
        System.err.println(e.getMessage());
        Thread.sleep(RETRY_MILLIS);
      } catch (GeneralSecurityException e) {
        System.err.println(e.getMessage());
        break;
      }
    }
    System.exit(1);
  }

  /**
   * Creates what is missing. Blocks.
   *
   * @throws IOException if another attempt may succeed
   * @throws GeneralSecurityException if the operator must correct a Secret or a value
   */
  public void run() throws IOException, GeneralSecurityException, InterruptedException {
    JsonObject entries = plan.getJsonObject("entries");
    for (String purpose : entries.fieldNames()) {
      String key = entries.getString(purpose);
      JsonObject secret = read(prefix + purpose);
      if (secret == null) {
        create(prefix + purpose, "Opaque", Map.of(key, generate(purpose)));
      } else {
        var _ = requireEntry(secret, key);
      }
    }
    if (!plan.getString("tlsSecret").isEmpty()) {
      publishCa(tlsSecret(plan.getString("tlsSecret")));
    }
    // The injector has a CA of its own, because the nodes' certificate may be the operator's.
    JsonObject injector = plan.getJsonObject("injector", new JsonObject());
    if (!injector.isEmpty() && read(injector.getString("secret")) == null) {
      List<String> hosts = List.of(injector.getString("host"));
      create(
          injector.getString("secret"), "kubernetes.io/tls", CertificateGenerator.generate(hosts));
    }
  }

  private String generate(String purpose) throws IOException, GeneralSecurityException {
    return switch (purpose) {
      case "gossip" -> KeyRing.of(1, random(32)).withCluster(random(KeyRing.CLUSTER_BYTES)).text();
      case "jwks" -> TokenIssuer.fromPem(signingKey()).jwks();
      default -> HexFormat.of().formatHex(random(32));
    };
  }

  /** The private key is stored first, because a later run can derive the public one from it. */
  private String signingKey() throws IOException, GeneralSecurityException {
    String name = prefix + "token-key";
    JsonObject secret = read(name);
    if (secret == null) {
      secret = create(name, "Opaque", Map.of("key", TokenIssuer.generate().privateKeyPem()));
    }
    return requireEntry(secret, "key");
  }

  private JsonObject tlsSecret(String name)
      throws IOException, GeneralSecurityException, InterruptedException {
    List<String> hosts = plan.getJsonArray("hosts").stream().map(String::valueOf).toList();
    JsonObject secret = read(name);
    if (secret == null && hosts.isEmpty()) {
      throw new IOException("tls.existingSecret names " + name + ": create that Secret first");
    } else if (secret == null) {
      return create(name, "kubernetes.io/tls", CertificateGenerator.generate(hosts));
    }
    List<String> missing =
        CertificateGenerator.missingHosts(requireEntry(secret, "tls.crt"), hosts);
    if (!missing.isEmpty()) {
      throw new GeneralSecurityException(
          "the certificate does not name "
              + missing
              + ": delete the Secret "
              + name
              + " to get a new one, then give clients the new CA");
    }
    return secret;
  }

  private void publishCa(JsonObject tls) throws IOException, GeneralSecurityException {
    boolean hasCa = !tls.getJsonObject("data").getString("ca.crt", "").isEmpty();
    String ca = requireEntry(tls, hasCa ? "ca.crt" : "tls.crt");
    if (!hasCa && !CertificateGenerator.includesIssuer(ca)) {
      throw new GeneralSecurityException(
          "add the entry ca.crt to the Secret of tls.existingSecret, or agents would refuse the next renewal of its certificate");
    }
    JsonObject map = object("ConfigMap", prefix + "ca", JsonObject.of("ca.crt", ca));
    String path = "configmaps/" + prefix + "ca";
    if (namespace.send("GET", path, null) == null) {
      namespace.send("POST", "configmaps", map);
    } else {
      namespace.send("PATCH", path, map);
    }
  }

  private @Nullable JsonObject read(String name) throws IOException {
    return namespace.send("GET", "secrets/" + name, null);
  }

  private JsonObject create(String name, String type, Map<String, String> entries)
      throws IOException {
    JsonObject data = new JsonObject();
    entries.forEach(
        (key, text) -> data.put(key, Base64.getEncoder().encodeToString(text.getBytes(UTF_8))));
    JsonObject secret = object("Secret", name, data).put("type", type);
    namespace.send("POST", "secrets", secret);
    return secret;
  }

  /** Leaves out the release's labels, by which Argo CD and kubectl would prune the object. */
  private static JsonObject object(String kind, String name, JsonObject data) {
    JsonObject keep = JsonObject.of("helm.sh/resource-policy", "keep");
    JsonObject metadata = JsonObject.of("name", name, "annotations", keep);
    return JsonObject.of("apiVersion", "v1", "kind", kind, "metadata", metadata, "data", data);
  }

  private static String requireEntry(JsonObject secret, String key)
      throws GeneralSecurityException {
    String encoded = secret.getJsonObject("data", new JsonObject()).getString(key, "");
    if (encoded.isEmpty()) {
      String name = secret.getJsonObject("metadata").getString("name");
      throw new GeneralSecurityException("the Secret " + name + " must have the entry " + key);
    }
    return new String(Base64.getDecoder().decode(encoded), UTF_8);
  }

  private static byte[] random(int count) {
    byte[] bytes = new byte[count];
    RANDOM.nextBytes(bytes);
    return bytes;
  }
}
