package io.phial.node.cluster;

import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeExtension;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.nio.IOUtil;
import com.hazelcast.nio.MemberSocketInterceptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Properties;

/**
 * Applies the {@link PeerAuthenticator} before Hazelcast reads from a connection. Thread-safe;
 * blocks.
 */
final class HazelcastAuthenticator implements MemberSocketInterceptor {
  /** Each waiting connection blocks one of the 16 threads that also open outgoing connections. */
  private static final int WAITING_MAX = 6;

  private final PeerAuthenticator authenticator;
  private final PeerAuthenticator.Waiting silent;

  /** These have greeted. Unauthenticated peers, who cannot, must not displace them. */
  private final PeerAuthenticator.Waiting greeted;

  HazelcastAuthenticator(PeerAuthenticator authenticator) {
    this.authenticator = authenticator;
    this.silent = authenticator.new Waiting(WAITING_MAX);
    this.greeted = authenticator.new Waiting(WAITING_MAX);
  }

  /** Returns the extension through which a member finds this authenticator. */
  NodeExtension extension(Node member) {
    return new DefaultNodeExtension(member) {
      @Override
      public MemberSocketInterceptor getSocketInterceptor(EndpointQualifier endpoint) {
        return HazelcastAuthenticator.this;
      }
    };
  }

  @Override
  public void init(Properties properties) {}

  @Override
  public void onConnect(Socket socket) {
    try {
      if (isToPeer(socket)) {
        return;
      }
    } catch (IOException e) {
      // A node that hangs or stops deserves no warning.
    }
    try {
      socket.getChannel().shutdownOutput();
      refuse(socket);
    } catch (IOException e) {
      IOUtil.closeResource(socket);
    }
  }

  private boolean isToPeer(Socket socket) throws IOException {
    byte[] greeting = authenticator.greeting((InetSocketAddress) socket.getRemoteSocketAddress());
    socket.getOutputStream().write(greeting);
    byte[] answer = read(socket);
    if (answer.length == 0 || !authenticator.isAnswer(answer, greeting, socket.getInetAddress())) {
      return false;
    }
    socket.getOutputStream().write(authenticator.answer(answer));
    return true;
  }

  @Override
  public void onAccept(Socket socket) {
    try {
      if (!isFromPeer(socket)) {
        refuse(socket);
      }
    } catch (IOException e) {
      refuse(socket);
    }
  }

  private boolean isFromPeer(Socket socket) throws IOException {
    InetAddress from = socket.getInetAddress();
    byte[] greeting = await(socket, silent);
    // Nodes test the port without sending anything, which deserves no warning.
    if (greeting.length == 0 || !authenticator.isGreeting(greeting, from, socket.getLocalPort())) {
      return false;
    }
    byte[] answer = authenticator.answer(greeting);
    socket.getOutputStream().write(answer);
    byte[] last = await(socket, greeted);
    return last.length > 0 && authenticator.isAnswer(last, answer, from);
  }

  private static byte[] await(Socket socket, PeerAuthenticator.Waiting waiting) throws IOException {
    Runnable close = () -> refuse(socket);
    if (socket.getInputStream().available() < PeerAuthenticator.PROOF_BYTES) {
      waiting.add(close, socket.getInetAddress());
    }
    try {
      return read(socket);
    } finally {
      waiting.remove(close);
    }
  }

  private static byte[] read(Socket socket) throws IOException {
    socket.setSoTimeout(PeerAuthenticator.PROOF_MILLIS_MAX);
    byte[] proof = socket.getInputStream().readNBytes(PeerAuthenticator.PROOF_BYTES);
    socket.setSoTimeout(0);
    return proof;
  }

  /**
   * Lets Hazelcast read only the end of the stream, so that it closes the connection. After an
   * exception from this class, it would keep the connection in memory forever.
   */
  private static void refuse(Socket socket) {
    try {
      socket.getChannel().shutdownInput();
    } catch (IOException e) {
      IOUtil.closeResource(socket);
    }
  }
}
