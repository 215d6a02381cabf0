package io.phial.chaos.clients;

import io.phial.chaos.input.Attack;
import io.phial.chaos.input.ClientInput;
import io.phial.chaos.input.Malformed;
import io.phial.demo.DemoNode;
import io.phial.testkit.Protocol;
import io.phial.testkit.Talk;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Fuzzes all client ports at once, taking the nodes in turn. */
final class Fuzzer {
  private Fuzzer() {}

  @FunctionalInterface
  private interface Turn {
    void at(int node) throws Exception;
  }

  /** Returns the answers that contain an exception or a stack trace. */
  static List<String> fuzz(Stage stage, Duration time, long seed) throws Exception {
    List<DemoNode> nodes = stage.cluster.nodes();
    List<String> traces = new CopyOnWriteArrayList<>();
    List<Turn> turns = new ArrayList<>();
    SplittableRandom seeds = new SplittableRandom(seed);
    for (Protocol protocol : Protocol.values()) {
      SplittableRandom random = seeds.split();
      turns.add(
          node -> {
            int port =
                switch (protocol) {
                  case TCP -> nodes.get(node).ports().tcp();
                  case HTTP -> nodes.get(node).ports().http();
                  default -> stage.port(node, protocol.name().toLowerCase(Locale.ROOT));
                };
            long conversation = random.nextLong();
            String answer = Talk.over(port, protocol.said(conversation));
            if (Talk.isTrace(answer)) {
              traces.add(protocol + " conversation " + conversation + " was answered: " + answer);
            }
          });
    }
    Malformed source = new Malformed(seed);
    turns.add(
        node -> {
          int port = nodes.get(node).ports().udp();
          try (Attack attack = new Attack()) {
            attack.datagrams(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                ClientInput.datagrams(source, 50));
          }
          Thread.sleep(100);
        });
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<?> thread :
          threads.invokeAll(
              turns.stream().map(turn -> repeat(turn, nodes.size(), time)).toList())) {
        thread.get();
      }
    } finally {
      threads.shutdownNow();
    }
    return traces;
  }

  private static Callable<Integer> repeat(Turn turn, int nodes, Duration time) {
    return () -> {
      long startNanos = System.nanoTime();
      int count = 0;
      while (System.nanoTime() - startNanos < time.toNanos()) {
        turn.at(count++ % nodes);
      }
      return count;
    };
  }
}
