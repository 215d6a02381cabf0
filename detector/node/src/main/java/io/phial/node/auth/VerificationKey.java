package io.phial.node.auth;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** One public key, tied to one algorithm. It checks only signatures. */
final class VerificationKey {
  static final int RSA_BITS_MIN = 2048;
  private static final int KEYS_MAX = 64;

  /** A token without claims whose algorithm is "none". */
  private static final String UNSIGNED = "eyJhbGciOiJub25lIn0.e30";

  private static final List<String> PUBLIC_FIELDS =
      List.of("kty", "kid", "n", "e", "crv", "x", "y");
  private static final Map<String, String> ALGORITHM_OF_CURVE =
      Map.of("P-256", "ES256", "P-384", "ES384", "P-521", "ES512", "Ed25519", "EdDSA");

  private final String id;
  private final String algorithm;
  private final String definition;
  private final JWTAuth library;

  private VerificationKey(String id, String algorithm, String definition, JWTAuthOptions options) {
    this.id = id;
    this.algorithm = algorithm;
    this.definition = definition;
    // We check the times ourselves, because the library accepts tokens that never expire.
    library =
        JWTAuth.create(null, options.setJWTOptions(new JWTOptions().setIgnoreExpiration(true)));
    // The library skips a key that it cannot read. Without keys, it accepts unsigned tokens.
    require(!hasSigned(UNSIGNED), "a key is malformed");
  }

  /**
   * Reads a key set, or public keys and certificates in PEM. Skips the keys of a set that are
   * symmetric, weak, unknown or meant for encryption (RFC 7517, section 5).
   *
   * @throws IllegalArgumentException if the text is neither; the message never quotes it
   */
  static List<VerificationKey> parse(String text) {
    try {
      List<VerificationKey> keys = new ArrayList<>();
      if (text.strip().startsWith("{")) {
        for (Object jwk : new JsonObject(text).getJsonArray("keys")) {
          fromJwk((JsonObject) jwk).ifPresent(keys::add);
        }
      } else {
        for (PemBlock block : PemBlock.parse(text)) {
          keys.add(fromPem(block));
        }
        require(!keys.isEmpty(), "no PEM block");
      }
      require(keys.size() <= KEYS_MAX, "too many keys");
      return keys;
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new IllegalArgumentException(
          "it must be a JWKS or PEM with at most "
              + KEYS_MAX
              + " public keys (EC, or RSA of 2048 bits or more)",
          e);
    }
  }

  private static Optional<VerificationKey> fromJwk(JsonObject jwk) {
    try {
      require(jwk.getString("use", "sig").equals("sig"), "not for signatures");
      require(
          jwk.getJsonArray("key_ops", JsonArray.of("verify")).contains("verify"),
          "not for signatures");
      String algorithm;
      if ("RSA".equals(jwk.getString("kty"))) {
        algorithm = jwk.getString("alg", "RS256");
        require(algorithm.matches("[RP]S(256|384|512)"), "unknown algorithm");
        requireStrong(new BigInteger(1, Base64.getUrlDecoder().decode(jwk.getString("n"))));
      } else {
        algorithm = ALGORITHM_OF_CURVE.get(jwk.getString("crv", ""));
        require(
            algorithm != null && algorithm.equals(jwk.getString("alg", algorithm)),
            "unknown algorithm");
      }
      JsonObject bare = JsonObject.of("alg", algorithm);
      PUBLIC_FIELDS.stream()
          .filter(jwk::containsKey)
          .forEach(name -> bare.put(name, jwk.getString(name)));
      String id = Objects.requireNonNullElse(jwk.getString("kid"), "");
      return Optional.of(
          new VerificationKey(id, algorithm, bare.encode(), new JWTAuthOptions().addJwk(bare)));
    } catch (RuntimeException unusable) {
      return Optional.empty();
    }
  }

  private static VerificationKey fromPem(PemBlock block) throws GeneralSecurityException {
    PublicKey key = publicKey(block);
    String algorithm = "RS256";
    if (key instanceof ECPublicKey elliptic) {
      algorithm = ALGORITHM_OF_CURVE.get("P-" + elliptic.getParams().getOrder().bitLength());
    } else {
      requireStrong(((RSAPublicKey) key).getModulus());
    }
    String pem = PemBlock.of("PUBLIC KEY", key.getEncoded()).text();
    var options = new PubSecKeyOptions().setAlgorithm(algorithm).setBuffer(pem);
    return new VerificationKey("", algorithm, pem, new JWTAuthOptions().addPubSecKey(options));
  }

  private static PublicKey publicKey(PemBlock block) throws GeneralSecurityException {
    if (block.label().equals("CERTIFICATE")) {
      return CertificateFactory.getInstance("X.509")
          .generateCertificate(new ByteArrayInputStream(block.bytes()))
          .getPublicKey();
    }
    var spec = new X509EncodedKeySpec(block.bytes());
    try {
      return KeyFactory.getInstance("RSA").generatePublic(spec);
    } catch (InvalidKeySpecException notRsa) {
      return KeyFactory.getInstance("EC").generatePublic(spec);
    }
  }

  private static void requireStrong(BigInteger modulus) {
    require(modulus.bitLength() >= RSA_BITS_MIN, "weak key");
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }

  /** True if a token with this header may come from this key. */
  boolean matches(JsonObject header) {
    Object wanted = header.getValue("kid");
    return algorithm.equals(header.getValue("alg"))
        && (id.isEmpty() || wanted == null || id.equals(wanted));
  }

  /** True if the header names this key by its id. */
  boolean isNamedBy(JsonObject header) {
    return !id.isEmpty() && id.equals(header.getValue("kid"));
  }

  /** Checks the signature on the calling thread, in 0.1 to 2 ms. */
  boolean hasSigned(String token) {
    return library.authenticate(new TokenCredentials(token)).succeeded();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof VerificationKey that && definition.equals(that.definition);
  }

  @Override
  public int hashCode() {
    return definition.hashCode();
  }
}
