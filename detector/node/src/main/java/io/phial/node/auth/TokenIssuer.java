package io.phial.node.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.impl.pkcs1.PrivateKeyParser;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;

/** Signs tokens with one RSA key (RS256). Thread-safe. */
public final class TokenIssuer {
  private final RSAPrivateCrtKey key;
  private final JWTAuth signer;

  private TokenIssuer(RSAPrivateCrtKey key) {
    this.key = key;
    var pem =
        new PubSecKeyOptions().setAlgorithm("RS256").setId(keyId()).setBuffer(privateKeyPem());
    // The library needs Vert.x only to read key stores.
    signer = JWTAuth.create(null, new JWTAuthOptions().addPubSecKey(pem));
  }

  /** Creates an issuer with a new key, which can take a second. */
  public static TokenIssuer generate() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(VerificationKey.RSA_BITS_MIN);
      return new TokenIssuer((RSAPrivateCrtKey) generator.generateKeyPair().getPrivate());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has RSA", e);
    }
  }

  /**
   * Reads a private key in PKCS #8, or in PKCS #1 as Helm writes it.
   *
   * @throws IllegalArgumentException if the text holds no unencrypted RSA key
   */
  public static TokenIssuer fromPem(String text) {
    try {
      PemBlock block =
          PemBlock.parse(text).stream()
              .filter(one -> one.label().endsWith("PRIVATE KEY"))
              .findFirst()
              .orElseThrow();
      var spec =
          block.label().startsWith("RSA")
              ? PrivateKeyParser.getRSAKeySpec(block.bytes())
              : new PKCS8EncodedKeySpec(block.bytes());
      return new TokenIssuer(
          (RSAPrivateCrtKey) KeyFactory.getInstance("RSA").generatePrivate(spec));
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new IllegalArgumentException("key must be an unencrypted RSA private key in PEM", e);
    }
  }

  /** Returns the private key in PKCS #8. Secret. */
  public String privateKeyPem() {
    return PemBlock.of("PRIVATE KEY", key.getEncoded()).text();
  }

  /** Returns the {@code kid} of its tokens, which is the key's thumbprint (RFC 7638). */
  public String keyId() {
    try {
      return base64(
          MessageDigest.getInstance("SHA-256").digest(publicKey().encode().getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Returns the public key as a key set (RFC 7517) for {@code auth.jwks}. */
  public String jwks() {
    JsonObject jwk = publicKey().put("kid", keyId()).put("alg", "RS256").put("use", "sig");
    return JsonObject.of("keys", JsonArray.of(jwk)).encodePrettily() + "\n";
  }

  /** Returns a token with these rights. Its expiry is rounded down to a second. */
  public String issue(Rights rights) {
    return sign(
        new JsonObject()
            .put("iss", TokenClaims.AUDIENCE)
            .put("aud", TokenClaims.AUDIENCE)
            .put("sub", rights.subject())
            .put("exp", rights.expiresAtMillis() / 1000)
            .put("beat", new JsonArray(rights.beat()))
            .put("read", new JsonArray(rights.read()))
            .put("expect", new JsonArray(rights.expect()))
            .put("admin", rights.admin()));
  }

  synchronized String sign(JsonObject claims) {
    return signer.generateToken(claims, new JWTOptions().setAlgorithm("RS256"));
  }

  private JsonObject publicKey() {
    return JsonObject.of(
        "e", unsigned(key.getPublicExponent()), "kty", "RSA", "n", unsigned(key.getModulus()));
  }

  private static String unsigned(BigInteger number) {
    byte[] bytes = number.toByteArray();
    return base64(Arrays.copyOfRange(bytes, bytes[0] == 0 ? 1 : 0, bytes.length));
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
