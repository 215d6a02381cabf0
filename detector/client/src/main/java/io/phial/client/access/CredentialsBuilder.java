package io.phial.client.access;

import java.nio.file.Path;

/**
 * The options for nodes with access control or TLS, which clients and watchers share.
 *
 * @param <B> the builder's own type
 */
public abstract class CredentialsBuilder<B extends CredentialsBuilder<B>> {
  private Credentials credentials = Credentials.NONE;

  /** Starts without a token. */
  protected CredentialsBuilder() {}

  /**
   * Sets a fixed token. Prefer {@link #tokenFile} for a program that outlives its token.
   *
   * @throws IllegalArgumentException if it is empty or has characters that no bearer token has
   */
  public B token(String value) {
    return credentials(credentials.withToken(value));
  }

  /**
   * Reads the token from a file, in the background, for each new connection and request. While the
   * file is missing or empty, the last token is used. If there is none yet, the status says so.
   */
  public B tokenFile(Path value) {
    return credentials(credentials.withTokenFile(value));
  }

  /**
   * Trusts the PEM certificates in this file instead of the JDK's. It is read like the {@link
   * #tokenFile}, and applies only to {@code tls://} and {@code https://} addresses.
   */
  public B caFile(Path value) {
    return credentials(credentials.withCaFile(value));
  }

  /** Replaces the token and the CA file, so that several clients can share them. */
  @SuppressWarnings("unchecked") // B is the type of this builder.
  public B credentials(Credentials value) {
    credentials = value;
    return (B) this;
  }

  /** Returns what has been set. */
  protected final Credentials credentials() {
    return credentials;
  }
}
