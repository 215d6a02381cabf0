package io.phial.agent;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;
import org.apache.hc.core5.http.MessageConstraintException;

/**
 * A connection of one check. Every read ends at the check's deadline, so an answer that drips, also
 * inside TLS, cannot outlast it. Used by one thread.
 */
final class CheckSocket extends Socket {
  /** Bounds the memory that an answer's headers can take. */
  private static final int READ_BYTES_MAX = 512 << 10;

  private final long deadlineNanos;
  private long readBytes;

  private CheckSocket(long deadlineNanos) {
    super(Proxy.NO_PROXY);
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Connects to a numeric address, or to either loopback address for {@code localhost}.
   *
   * @throws java.net.ConnectException if nothing listens there
   */
  static CheckSocket open(String host, int port, long deadlineNanos) throws IOException {
    List<String> addresses = host.equals("localhost") ? List.of("127.0.0.1", "::1") : List.of(host);
    SocketException first = null;
    for (String address : addresses) {
      CheckSocket socket = new CheckSocket(deadlineNanos);
      try {
        socket.connect(
            new InetSocketAddress(InetAddress.getByName(address), port), socket.leftMillis());
        return socket;
      } catch (IOException e) {
        socket.close();
        if (!(e instanceof SocketException failure)) {
          throw e;
        }
        // On a machine without IPv6, the second failure says nothing about the program.
        first = first == null ? failure : first;
      }
    }
    throw Objects.requireNonNull(first);
  }

  private int leftMillis() throws SocketTimeoutException {
    long millis = (deadlineNanos - System.nanoTime()) / 1_000_000;
    if (millis <= 0) {
      throw new SocketTimeoutException();
    }
    return (int) millis;
  }

  /** Returns false if the other side closes within this time, without sending anything. */
  boolean staysOpen(int millis) {
    try {
      setSoTimeout(millis);
      return super.getInputStream().read() >= 0;
    } catch (IOException e) {
      return e instanceof SocketTimeoutException;
    }
  }

  @Override
  public InputStream getInputStream() throws IOException {
    InputStream plain = super.getInputStream();
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        if (readBytes > READ_BYTES_MAX) {
          throw new MessageConstraintException("the headers are too long");
        }
        setSoTimeout(leftMillis());
        int count = plain.read(bytes, offset, length);
        readBytes += Math.max(0, count);
        return count;
      }
    };
  }
}
