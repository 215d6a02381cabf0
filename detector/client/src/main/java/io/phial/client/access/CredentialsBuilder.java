package io.phial.client.access;

import java.nio.file.Path;
import java.util.concurrent.Callable;

/**
 * The options for nodes with access control or TLS, which clients and watchers share.
 *
 * @param <B> the builder's own type
 */
public abstract class CredentialsBuilder<B extends CredentialsBuilder<B>> {
  private Credentials credentials = Credentials.NONE;
  private GivenNodes givenNodes = GivenNodes.NONE;

  /** Starts without a token. */
  protected CredentialsBuilder() {}

  /**
   * Sets a fixed token. A program that outlives its token needs a file or a supplier.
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
   * Gets tokens from a function, which may block and throw. A background thread calls it at the
   * start, when half of the time to the token's {@code exp} has passed, and at least once a minute,
   * until the client or watcher is closed. It may return the same token again.
   *
   * <p>Beats never wait for it. A call is interrupted after 30 s. A failure is logged and retried,
   * and the last token is used until it expires. After that, the status names the failure.
   */
  public B tokenSupplier(Callable<String> value) {
    return credentials(credentials.withTokenSupplier(value));
  }

  /**
   * Trusts the PEM certificates in this file instead of the JDK's. It is read like the {@link
   * #tokenFile}, and applies only to {@code tls://} and {@code https://} addresses.
   */
  public B caFile(Path value) {
    return credentials(credentials.withCaFile(value));
  }

  @SuppressWarnings("unchecked") // B is the type of this builder.
  B credentials(Credentials value) {
    credentials = value;
    return (B) this;
  }

  Credentials current() {
    return credentials;
  }

  @SuppressWarnings("unchecked") // B is the type of this builder.
  B givenNodes(GivenNodes value) {
    givenNodes = value;
    return (B) this;
  }

  GivenNodes givenNodes() {
    return givenNodes;
  }
}
