package io.phial.node.auth;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.impl.pkcs1.PrivateKeyParser;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;

/** Signs tokens with one RSA key (RS256). Thread-safe. */
public final class TokenIssuer {
  private final RSAPrivateCrtKey key;
  private final RsaJsonWebKey jwk;

  private TokenIssuer(RSAPrivateCrtKey key) throws GeneralSecurityException {
    this.key = key;
    var spec = new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent());
    jwk = new RsaJsonWebKey((RSAPublicKey) KeyFactory.getInstance("RSA").generatePublic(spec));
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
   * @throws IllegalArgumentException if the text holds no unencrypted RSA key of 2048 bits or more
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
      var key = (RSAPrivateCrtKey) KeyFactory.getInstance("RSA").generatePrivate(spec);
      TokenClaims.require(key.getModulus().bitLength() >= VerificationKey.RSA_BITS_MIN, "weak key");
      return new TokenIssuer(key);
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
    return jwk.calculateBase64urlEncodedThumbprint("SHA-256");
  }

  /** Returns the public key as a key set (RFC 7517) for {@code auth.jwks}. */
  public String jwks() {
    JsonObject entry =
        new JsonObject(jwk.toJson()).put("kid", keyId()).put("alg", "RS256").put("use", "sig");
    return JsonObject.of("keys", JsonArray.of(entry)).encodePrettily() + "\n";
  }

  /** Returns a token with these rights. Its expiry is rounded down to a second. */
  public String issue(Rights rights) {
    return sign(
        new JsonObject()
            .put("iss", TokenClaims.PHIAL)
            .put("aud", TokenClaims.PHIAL)
            .put("iat", System.currentTimeMillis() / 1000)
            .put("sub", rights.subject())
            .put("exp", rights.expiresAtMillis() / 1000)
            .put("beat", new JsonArray(rights.beat()))
            .put("read", new JsonArray(rights.read()))
            .put("expect", new JsonArray(rights.expect()))
            .put("probe", rights.probe())
            .put("admin", rights.admin()));
  }

  String sign(JsonObject claims) {
    JsonWebSignature token = new JsonWebSignature();
    token.setAlgorithmHeaderValue("RS256");
    token.setKeyIdHeaderValue(keyId());
    token.setPayload(claims.encode());
    token.setKey(key);
    try {
      return token.getCompactSerialization();
    } catch (JoseException e) {
      throw new IllegalStateException("cannot sign with this key", e);
    }
  }
}
