package io.phial.chaos.bench;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give a fleet its token and its trusted certificates. Thread-safe. */
final class Credentials {
  private static final long REREAD_NANOS = 1_000_000_000L;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "File with one token per line, used in turn. It is re-read when it changes.")
  private @Nullable Path tokenFile;

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "PEM file with trusted certificates. Makes connections use TLS.")
  private @Nullable Path caFile;

  private List<String> tokens = List.of();
  private @Nullable FileTime modified;
  private int next;
  private long readNanos = System.nanoTime() - REREAD_NANOS;

  @Nullable Path tokenFile() {
    return tokenFile;
  }

  /** Returns the next token, or an empty string. Keeps the tokens while the file is replaced. */
  synchronized String token() {
    if (tokenFile != null && System.nanoTime() - readNanos >= REREAD_NANOS) {
      readNanos = System.nanoTime();
      try {
        FileTime now = Files.getLastModifiedTime(tokenFile);
        String read = now.equals(modified) ? "" : Files.readString(tokenFile).strip();
        if (!read.isEmpty()) {
          tokens = read.lines().toList();
          modified = now;
        }
      } catch (IOException e) {
        if (tokens.isEmpty()) {
          throw new UncheckedIOException("cannot read --token-file " + tokenFile, e);
        }
      }
    }
    return tokens.isEmpty() ? "" : tokens.get(Math.floorMod(next++, tokens.size()));
  }

  /** Returns the TLS context for connections, or null if they are plain. */
  @Nullable SslContext tls() throws IOException {
    try {
      return caFile == null
          ? null
          : SslContextBuilder.forClient().trustManager(caFile.toFile()).build();
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException("--ca-file: " + e.getMessage(), e);
    }
  }

  /** Returns the TLS context for the JDK's HTTP client. */
  SSLContext jdkTls() throws IOException {
    var none = io.phial.client.access.Credentials.NONE;
    try {
      return (caFile == null ? none : none.withCaFile(caFile)).tlsContext();
    } catch (IOException e) {
      throw new IOException("--ca-file: " + e.getMessage(), e);
    }
  }
}
