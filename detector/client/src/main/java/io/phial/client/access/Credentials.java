package io.phial.client.access;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A client's token and the certificates that it trusts. Thread-safe. Methods that throw {@link
 * IOException} read files and may block.
 */
public final class Credentials {
  /** No token, and the JDK's trusted certificates. Warns through {@link System.Logger}. */
  public static final Credentials NONE =
      warningTo(text -> System.getLogger("io.phial.client").log(System.Logger.Level.WARNING, text));

  private static final int TOKEN_CHARS_MAX = 16_384;
  private static final long SUPPLIER_MILLIS_MAX = 30_000;

  @FunctionalInterface
  interface TokenSource {
    String read() throws IOException;

    default void addUsers(int count) {}
  }

  private final @Nullable TokenSource token;
  private final @Nullable RotatedFile<SSLContext> trusted;
  private final Consumer<String> warning;
  private final AtomicBoolean warnedOfExposure;

  private Credentials(
      @Nullable TokenSource token,
      @Nullable RotatedFile<SSLContext> trusted,
      Consumer<String> warning,
      AtomicBoolean warnedOfExposure) {
    this.token = token;
    this.trusted = trusted;
    this.warning = warning;
    this.warnedOfExposure = warnedOfExposure;
  }

  /** Like {@link #NONE}, with another receiver for the SDK's warnings. */
  public static Credentials warningTo(Consumer<String> log) {
    return new Credentials(null, null, log, new AtomicBoolean());
  }

  /** Returns what a builder has been given. */
  public static Credentials of(CredentialsBuilder<?> builder) {
    return builder.current();
  }

  /** Replaces a builder's token and CA file, so that several clients can share them. */
  public <B extends CredentialsBuilder<B>> B applyTo(CredentialsBuilder<B> builder) {
    return builder.credentials(this);
  }

  /** Logs a warning. */
  public void warn(String text) {
    warning.accept(text);
  }

  /** Returns a copy with a {@linkplain CredentialsBuilder#token fixed token}. */
  public Credentials withToken(String value) {
    String checked = checked(value);
    return new Credentials(() -> checked, trusted, warning, warnedOfExposure);
  }

  /** Returns a copy with a {@linkplain CredentialsBuilder#tokenFile token file}. */
  public Credentials withTokenFile(Path path) {
    RotatedFile<String> file = new RotatedFile<>("token file", path, Credentials::checked);
    return new Credentials(file::read, trusted, warning, warnedOfExposure);
  }

  /** Returns a copy with a {@linkplain CredentialsBuilder#tokenSupplier token supplier}. */
  public Credentials withTokenSupplier(Callable<String> supplier) {
    var supplied =
        new SuppliedToken(Objects.requireNonNull(supplier), SUPPLIER_MILLIS_MAX, warning);
    return new Credentials(supplied, trusted, warning, warnedOfExposure);
  }

  /** Returns a copy whose token supplier is a program that prints a token. */
  public Credentials withTokenCommand(Path program) {
    return withTokenSupplier(() -> SuppliedToken.outputOf(program));
  }

  /** Lets a token supplier run until {@code end} completes. Clients and watchers call this. */
  public void useUntil(CompletableFuture<?> end) {
    if (token != null) {
      token.addUsers(1);
      var _ = end.whenComplete((result, failure) -> token.addUsers(-1));
    }
  }

  /** Returns a copy with a {@linkplain CredentialsBuilder#caFile CA file}. */
  public Credentials withCaFile(Path path) {
    return new Credentials(
        token,
        new RotatedFile<>("CA file", path, TlsContexts::trusting),
        warning,
        warnedOfExposure);
  }

  /** Returns a copy with the settings that are not empty. The token file wins over the token. */
  public Credentials withSettings(String tokenText, String tokenFile, String caFile) {
    Credentials trusting = caFile.isEmpty() ? this : withCaFile(Path.of(caFile));
    if (!tokenFile.isEmpty()) {
      return trusting.withTokenFile(Path.of(tokenFile));
    }
    return tokenText.isEmpty() ? trusting : trusting.withToken(tokenText);
  }

  // RFC 6750, section 2.1. This keeps line breaks, and files such as private keys, off the wire.
  static String checked(String text) {
    String word = text.strip();
    if (word.length() > TOKEN_CHARS_MAX) {
      throw new IllegalArgumentException(
          "the token must be at most " + TOKEN_CHARS_MAX + " characters");
    } else if (!word.matches("[\\w.~+/-]+=*")) {
      throw new IllegalArgumentException("the token must be one word, as 'phial token' prints it");
    }
    return word;
  }

  /** True if a token, a token file or a supplier is set. */
  public boolean hasToken() {
    return token != null;
  }

  /** Returns the current token, or an empty string if none is set. */
  public String token() throws IOException {
    return token == null ? "" : token.read();
  }

  /** Call before using a connection without TLS. Warns once if a token will leave this host. */
  public void warnIfExposed(InetAddress node) {
    if (hasToken() && !node.isLoopbackAddress() && !warnedOfExposure.getAndSet(true)) {
      warning.accept(
          "the token travels unencrypted to "
              + node.getHostAddress()
              + "; use the node's TLS ports with tls:// or https://");
    }
  }

  /** Returns a context that trusts the current CA file. */
  public SSLContext tlsContext() throws IOException {
    return trusted == null ? TlsContexts.ofJdk() : trusted.read();
  }

  /** Returns a client engine that accepts only a trusted certificate for this host. */
  public SSLEngine tlsEngine(String host, int port) throws IOException {
    SSLEngine engine = tlsContext().createSSLEngine(host, port);
    engine.setUseClientMode(true);
    engine.setSSLParameters(TlsContexts.verifyingHost(engine.getSSLParameters()));
    return engine;
  }
}
