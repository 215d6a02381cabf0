package io.phial.node.store;

import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeExtension;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.nio.IOUtil;
import com.hazelcast.nio.MemberSocketInterceptor;
import java.io.IOException;
import java.net.Socket;
import java.util.Properties;

/** Applies the {@link PeerGate} before Hazelcast reads from a connection. Thread-safe; blocks. */
final class HazelcastGate implements MemberSocketInterceptor {
  /** Each waiting connection blocks one of the 16 threads that also open outgoing connections. */
  private static final int WAITING_MAX = 8;

  private final PeerGate gate;
  private final PeerGate.Waiting waiting;

  HazelcastGate(PeerGate gate) {
    this.gate = gate;
    this.waiting = gate.new Waiting(WAITING_MAX);
  }

  /** Returns the extension through which a member finds this gate. */
  NodeExtension extension(Node member) {
    return new DefaultNodeExtension(member) {
      @Override
      public MemberSocketInterceptor getSocketInterceptor(EndpointQualifier endpoint) {
        return HazelcastGate.this;
      }
    };
  }

  @Override
  public void init(Properties properties) {}

  @Override
  public void onConnect(Socket socket) throws IOException {
    socket.getOutputStream().write(gate.proof(socket.getRemoteSocketAddress()));
  }

  @Override
  public void onAccept(Socket socket) {
    Runnable close = () -> refuse(socket);
    try {
      socket.setSoTimeout(PeerGate.PROOF_MILLIS_MAX);
      if (socket.getInputStream().available() < PeerGate.PROOF_BYTES) {
        waiting.add(close, socket.getInetAddress());
      }
      byte[] proof = socket.getInputStream().readNBytes(PeerGate.PROOF_BYTES);
      socket.setSoTimeout(0);
      // Starting nodes test the port without sending anything, which deserves no warning.
      if (proof.length == 0
          || !gate.admits(proof, socket.getInetAddress(), socket.getLocalSocketAddress())) {
        close.run();
      }
    } catch (IOException e) {
      close.run();
    } finally {
      waiting.remove(close);
    }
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
