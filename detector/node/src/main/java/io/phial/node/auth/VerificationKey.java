package io.phial.node.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jose4j.jca.ProviderContext;
import org.jose4j.jwa.AlgorithmFactory;
import org.jose4j.jwa.AlgorithmFactoryFactory;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignatureAlgorithm;
import org.jose4j.lang.JoseException;

/**
 * One public key. It checks only signatures. Immutable.
 *
 * @param id its {@code kid}; empty if it has none
 * @param algorithms the one that the key names, or else all that fit its type
 */
record VerificationKey(String id, List<String> algorithms, PublicKey key) {
  static final int RSA_BITS_MIN = 2048;
  private static final int KEYS_MAX = 64;
  private static final Set<String> PUBLIC_FIELDS = Set.of("kty", "n", "e", "crv", "x", "y");
  private static final AlgorithmFactory<JsonWebSignatureAlgorithm> LIBRARY =
      AlgorithmFactoryFactory.getInstance().getJwsAlgorithmFactory();

  /** By curve, or else by key type. RFC 9864 gives EdDSA a second name for each curve. */
  private static final Map<String, List<String>> ALGORITHMS =
      Map.of(
          "RSA", List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512"),
          "P-256", List.of("ES256"),
          "P-384", List.of("ES384"),
          "P-521", List.of("ES512"),
          "Ed25519", List.of("EdDSA", "Ed25519"),
          "Ed448", List.of("EdDSA", "Ed448"));

  /** True if some kind of key can verify this algorithm. */
  static boolean supports(String algorithm) {
    return ALGORITHMS.values().stream().anyMatch(all -> all.contains(algorithm));
  }

  /**
   * Reads a key set, or public keys and certificates in PEM. Skips the keys of a set that are
   * symmetric, weak, unknown or meant for encryption (RFC 7517, section 5).
   *
   * @param skipped receives the id of each skipped key, and the reason
   * @throws IllegalArgumentException if the text is neither; the message never quotes it
   */
  static List<VerificationKey> parse(String text, Map<String, String> skipped) {
    try {
      List<VerificationKey> keys = new ArrayList<>();
      if (text.strip().startsWith("{")) {
        for (Object entry : new JsonObject(text).getJsonArray("keys")) {
          JsonObject jwk = (JsonObject) entry;
          try {
            keys.add(fromJwk(jwk));
          } catch (JoseException | RuntimeException e) {
            String reason = e instanceof AuthenticationException ? e.getMessage() : "is malformed";
            skipped.put(TokenClaims.text(jwk, "kid"), reason);
          }
        }
      } else {
        for (PemBlock block : PemBlock.parse(text)) {
          JsonWebKey jwk = JsonWebKey.Factory.newJwk(publicKey(block));
          keys.add(fromJwk(new JsonObject(jwk.toJson())));
        }
        TokenClaims.require(!keys.isEmpty(), "no PEM block");
      }
      TokenClaims.require(keys.size() <= KEYS_MAX, "too many keys");
      return keys;
    } catch (GeneralSecurityException | JoseException | RuntimeException e) {
      throw new IllegalArgumentException(
          "it must be a JWKS or PEM with at most "
              + KEYS_MAX
              + " public keys (EC, EdDSA, or RSA of 2048 bits or more)",
          e);
    }
  }

  private static VerificationKey fromJwk(JsonObject jwk) throws JoseException {
    TokenClaims.require(
        jwk.getString("use", "sig").equals("sig")
            && jwk.getJsonArray("key_ops", JsonArray.of("verify")).contains("verify"),
        "is not meant for signatures");
    List<String> fitting =
        ALGORITHMS.getOrDefault(jwk.getString("crv", jwk.getString("kty")), List.of());
    String named = jwk.getString("alg");
    TokenClaims.require(
        named == null ? !fitting.isEmpty() : fitting.contains(named),
        "has an unsupported type or algorithm");
    Map<String, Object> fields = new HashMap<>(jwk.getMap());
    fields.keySet().retainAll(PUBLIC_FIELDS);
    PublicKey key = PublicJsonWebKey.Factory.newPublicJwk(fields).getPublicKey();
    TokenClaims.require(
        !(key instanceof RSAPublicKey rsa) || rsa.getModulus().bitLength() >= RSA_BITS_MIN,
        "has fewer than " + RSA_BITS_MIN + " bits");
    return new VerificationKey(
        TokenClaims.text(jwk, "kid"),
        named == null || named.startsWith("Ed") ? fitting : List.of(named),
        key);
  }

  private static PublicKey publicKey(PemBlock block) throws GeneralSecurityException {
    if (block.label().equals("CERTIFICATE")) {
      return CertificateFactory.getInstance("X.509")
          .generateCertificate(new ByteArrayInputStream(block.bytes()))
          .getPublicKey();
    }
    for (String type : List.of("RSA", "EC", "EdDSA")) {
      try {
        return KeyFactory.getInstance(type).generatePublic(new X509EncodedKeySpec(block.bytes()));
      } catch (InvalidKeySpecException otherType) {
        // The next type may fit.
      }
    }
    throw new InvalidKeySpecException("not a public key");
  }

  /** Checks the signature on the calling thread, in 0.1 to 10 ms. */
  boolean hasSigned(String token, String algorithm) {
    int dot = token.lastIndexOf('.');
    try {
      return algorithms.contains(algorithm)
          && LIBRARY
              .getAlgorithm(algorithm.startsWith("Ed") ? "EdDSA" : algorithm)
              .verifySignature(
                  Base64.getUrlDecoder().decode(token.substring(dot + 1)),
                  key,
                  token.substring(0, dot).getBytes(US_ASCII),
                  new ProviderContext());
    } catch (JoseException | IllegalArgumentException malformedSignature) {
      return false;
    }
  }
}
