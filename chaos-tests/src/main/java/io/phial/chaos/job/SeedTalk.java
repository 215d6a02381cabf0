package io.phial.chaos.job;

import static io.phial.demo.VerdictEvent.CLIENT;

import io.phial.Endpoint;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.NodePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** A plain socket client that sends {@code HEARTBEAT} and expects exactly {@code ACK}. */
public final class SeedTalk {
  private static final String BEAT = "HEARTBEAT";
  private static final int ANSWER_MILLIS_MAX = 2_000;
  private static final int QUIET_MILLIS = 60;
  private static final int GAP_MILLIS = 15;

  private SeedTalk() {}

  /** Sends beats whole, split at every offset, and two to five per write. Counts wrong replies. */
  public static int wrongAnswers(DemoCluster cluster, DemoNode node)
      throws IOException, InterruptedException {
    try (Socket socket = new Socket()) {
      socket.setTcpNoDelay(true);
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), node.ports().tcp()),
          ANSWER_MILLIS_MAX);
      int wrong = exchange(socket, 0, BEAT);
      for (int cut = 1; cut < BEAT.length(); cut++) {
        wrong += exchange(socket, GAP_MILLIS, BEAT.substring(0, cut), BEAT.substring(cut));
      }
      wrong += exchange(socket, 2, "H", "E", "A", "R", "T", "B", "E", "A", "T");
      for (int count = 2; count <= 5; count++) {
        wrong += exchange(socket, 0, BEAT.repeat(count));
      }
      wrong += exchange(socket, GAP_MILLIS, "HEARTBEATHEAR", "TBEAT");
      // Closing an anonymous connection correctly makes its client DEAD.
      String id = "tcp:" + new Endpoint(NodePorts.HOST, socket.getLocalPort());
      cluster.health().ill(CLIENT, id, System.currentTimeMillis());
      return wrong;
    }
  }

  /** Writes the chunks. Returns 0 if the reply is one ACK per beat, else the number of beats. */
  private static int exchange(Socket socket, int gapMillis, String... chunks)
      throws IOException, InterruptedException {
    for (String chunk : chunks) {
      socket.getOutputStream().write(chunk.getBytes(StandardCharsets.US_ASCII));
      Thread.sleep(gapMillis);
    }
    int beats = String.join("", chunks).length() / BEAT.length();
    String acks = "ACK".repeat(beats);
    boolean isExact = read(socket, acks.length(), ANSWER_MILLIS_MAX).equals(acks);
    return isExact && read(socket, 1, QUIET_MILLIS).isEmpty() ? 0 : beats;
  }

  private static String read(Socket socket, int bytes, int millisMax) throws IOException {
    socket.setSoTimeout(millisMax);
    try {
      return new String(socket.getInputStream().readNBytes(bytes), StandardCharsets.US_ASCII);
    } catch (SocketTimeoutException e) {
      return "";
    }
  }
}
