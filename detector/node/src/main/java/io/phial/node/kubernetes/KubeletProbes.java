package io.phial.node.kubernetes;

import io.phial.core.kubernetes.DarkMachineRules.KubeletReachability;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Connects to the ports of kubelets, and remembers which ones this node reaches. Thread-safe. */
final class KubeletProbes {
  /** At 30 % loss each way, half of all attempts fail, and all of these once in 700,000 probes. */
  private static final int ATTEMPTS = 20;

  private static final long GAP_MILLIS = 50;

  /** A kubelet logs each connection without a handshake, so these are rare. */
  private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Map<InetSocketAddress, Long> reachedAtNanos = new ConcurrentHashMap<>();

  /** Probes the kubelets that were not reached lately, and forgets all others. Blocks. */
  void refresh(Collection<InetSocketAddress> kubelets) {
    reachedAtNanos.keySet().retainAll(Set.copyOf(kubelets));
    kubelets.stream().filter(one -> !wasReached(one, REFRESH_NANOS)).forEach(this::probe);
  }

  /** Returns whether a failed probe would mean something. */
  boolean couldReach(InetSocketAddress kubelet) {
    return wasReached(kubelet, 2 * REFRESH_NANOS);
  }

  private boolean wasReached(InetSocketAddress kubelet, long withinNanos) {
    Long atNanos = reachedAtNanos.get(kubelet);
    return atNanos != null && System.nanoTime() - atNanos < withinNanos;
  }

  /**
   * Blocks for up to a second. The kernels complete the handshake, so neither a busy kubelet nor a
   * pause of this node looks like a failure.
   */
  KubeletReachability probe(InetSocketAddress kubelet) {
    List<SocketChannel> attempts = new ArrayList<>();
    try (Selector selector = Selector.open()) {
      try {
        while (attempts.size() < ATTEMPTS) {
          SocketChannel next = SocketChannel.open();
          attempts.add(next);
          next.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT);
          if (next.connect(kubelet) || isAnyConnected(selector)) {
            reachedAtNanos.put(kubelet, System.nanoTime());
            return KubeletReachability.ANSWERED;
          }
        }
      } finally {
        for (SocketChannel attempt : attempts) {
          attempt.close();
        }
      }
      return couldReach(kubelet) ? KubeletReachability.LOST : KubeletReachability.UNKNOWN;
    } catch (IOException e) {
      // A refusal comes from a running machine. Any other error is this node's own.
      return e instanceof ConnectException
          ? KubeletReachability.ANSWERED
          : KubeletReachability.UNKNOWN;
    }
  }

  private static boolean isAnyConnected(Selector selector) throws IOException {
    selector.selectedKeys().clear();
    selector.select(GAP_MILLIS);
    for (SelectionKey key : selector.selectedKeys()) {
      try {
        if (((SocketChannel) key.channel()).finishConnect()) {
          return true;
        }
      } catch (ConnectException refused) {
        throw refused;
      } catch (IOException unreachable) {
        // A router has answered for the machine. The attempts must still span their second.
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(GAP_MILLIS));
      }
    }
    return false;
  }
}
