package io.phial.chaos.bench;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give a fleet its token and its trusted certificates. Thread-safe. */
final class Credentials {
  private static final long REREAD_NANOS = 1_000_000_000L;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "File with the token of all clients. It is re-read every second.")
  private @Nullable Path tokenFile;

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "PEM file with trusted certificates. Makes connections use TLS.")
  private @Nullable Path caFile;

  private String token = "";
  private long readNanos = System.nanoTime() - REREAD_NANOS;

  @Nullable Path tokenFile() {
    return tokenFile;
  }

  @Nullable Path caFile() {
    return caFile;
  }

  /** Returns the latest token, or an empty string. Keeps it while its file is being replaced. */
  synchronized String token() {
    if (tokenFile != null && System.nanoTime() - readNanos >= REREAD_NANOS) {
      readNanos = System.nanoTime();
      try {
        String read = Files.readString(tokenFile).strip();
        token = read.isEmpty() ? token : read;
      } catch (IOException e) {
        if (token.isEmpty()) {
          throw new UncheckedIOException("cannot read --token-file " + tokenFile, e);
        }
      }
    }
    return token;
  }

  /** Returns the TLS context for connections, or null if they are plain. */
  @Nullable SslContext tls() {
    try {
      return caFile == null
          ? null
          : SslContextBuilder.forClient().trustManager(caFile.toFile()).build();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read --ca-file " + caFile, e);
    }
  }
}
