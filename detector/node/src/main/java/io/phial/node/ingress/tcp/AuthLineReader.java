package io.phial.node.ingress.tcp;

import io.netty.buffer.ByteBuf;
import io.phial.node.auth.Authenticator;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.CredentialsReader;
import io.phial.node.ingress.Denial;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Takes the optional first line, {@code AUTH <token>}, off a TCP connection. */
final class AuthLineReader extends CredentialsReader {
  private static final String AUTH = "AUTH ";
  private static final int LINE_BYTES_MAX = AUTH.length() + Authenticator.TOKEN_CHARS_MAX + 2;

  private final TcpConnection connection;

  AuthLineReader(ConnectionGuard guard, TcpConnection connection) {
    super(guard);
    this.connection = connection;
  }

  @Override
  protected @Nullable String token(ByteBuf input) {
    int bytes = Math.min(input.readableBytes(), LINE_BYTES_MAX);
    if (!AUTH.startsWith(
        input.toString(0, Math.min(bytes, AUTH.length()), StandardCharsets.US_ASCII))) {
      return "";
    }
    int end = input.bytesBefore(bytes, (byte) '\n');
    if (end >= 0) {
      return input.readString(end + 1, StandardCharsets.US_ASCII).substring(AUTH.length()).strip();
    }
    if (bytes < LINE_BYTES_MAX) {
      return null;
    }
    String reason = "the token must be at most " + Authenticator.TOKEN_CHARS_MAX + " characters";
    onDenied(new Denial(Denial.Kind.INVALID, reason, 0));
    return "";
  }

  @Override
  protected void onDenied(Denial denial) {
    connection.deny("", denial);
  }
}
