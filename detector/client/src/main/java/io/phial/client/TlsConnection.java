package io.phial.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/** TLS over a non-blocking socket. No method waits for the network. One thread at a time. */
final class TlsConnection {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final ByteChannel socket;
  private final SSLEngine engine;
  // Between calls, each buffer holds its bytes from 0 to its position.
  private final ByteBuffer received;
  private final ByteBuffer decrypted;
  private final ByteBuffer unsent;

  TlsConnection(ByteChannel socket, SSLEngine engine) throws SSLException {
    this.socket = socket;
    this.engine = engine;
    int recordBytesMax = engine.getSession().getPacketBufferSize();
    received = ByteBuffer.allocate(recordBytesMax);
    decrypted = ByteBuffer.allocate(recordBytesMax);
    unsent = ByteBuffer.allocate(recordBytesMax);
    engine.beginHandshake();
  }

  /**
   * Continues the handshake. This takes too much processor time for the beat loop.
   *
   * @return the {@link SelectionKey} operation to wait for, or 0 once the node is verified
   */
  int handshake() throws IOException {
    while (write(NOTHING)) {
      if (engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING && !isEnded()) {
        return 0;
      }
      if (isEnded() || !unwrap()) {
        int count = isEnded() ? -1 : socket.read(received);
        if (count < 0) {
          throw new SSLException("the node closed the connection");
        }
        if (count == 0) {
          return SelectionKey.OP_READ;
        }
      }
    }
    return SelectionKey.OP_WRITE;
  }

  private boolean isEnded() {
    return engine.isInboundDone() || engine.isOutboundDone();
  }

  /** Sends the data and any TLS messages that are due. Returns false if the socket is full. */
  boolean write(ByteBuffer data) throws IOException {
    while (flush()) {
      if (!data.hasRemaining() && engine.getHandshakeStatus() != HandshakeStatus.NEED_WRAP) {
        return true;
      }
      if (engine.wrap(data, unsent).bytesProduced() == 0) {
        throw new IOException("closed the connection");
      }
      runTasks();
    }
    return false;
  }

  private boolean flush() throws IOException {
    if (unsent.position() > 0) {
      socket.write(unsent.flip());
      unsent.compact();
    }
    return unsent.position() == 0;
  }

  /** Reads once from the socket into {@link #decrypted()}. Returns the length, or -1 at the end. */
  int read() throws IOException {
    boolean isOpen = socket.read(received) >= 0;
    decrypted.clear();
    // Take all whole records, because the selector does not report those that are left here.
    boolean more = true;
    while (more && received.position() > 0) {
      more = unwrap();
    }
    return decrypted.position() > 0 || (isOpen && !isEnded()) ? decrypted.position() : -1;
  }

  byte[] decrypted() {
    return decrypted.array();
  }

  /** Decrypts one record. Returns false if none is complete. */
  private boolean unwrap() throws SSLException {
    SSLEngineResult result = engine.unwrap(received.flip(), decrypted);
    received.compact();
    if (result.getStatus() == Status.BUFFER_OVERFLOW || !received.hasRemaining()) {
      throw new SSLException("the node sent a record that is too long");
    }
    runTasks();
    return result.bytesConsumed() > 0;
  }

  private void runTasks() {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }
}
