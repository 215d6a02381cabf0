package io.phial.chaos.clients;

import io.phial.chaos.input.Attack;
import io.phial.chaos.input.Malformed;
import io.phial.demo.DemoNode;
import io.phial.testkit.Protocol;
import io.phial.testkit.Talk;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Fuzzes all client ports at once until a {@code nanoTime} deadline, taking the nodes in turn. */
record Fuzzer(Stage stage, long endNanos, long seed) {
  /** Returns the answers that contain a stack trace, and connections that hung or were refused. */
  static List<String> fuzz(Stage stage, Duration time, long seed) throws Exception {
    Fuzzer fuzzer = new Fuzzer(stage, System.nanoTime() + time.toNanos(), seed);
    List<Future<List<String>>> results = new ArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    for (Protocol protocol : Protocol.values()) {
      results.add(threads.submit(() -> fuzzer.talk(protocol)));
    }
    threads.shutdown();
    fuzzer.sendDatagrams();
    List<String> findings = new ArrayList<>();
    for (Future<List<String>> result : results) {
      findings.addAll(result.get());
    }
    return findings;
  }

  private void sendDatagrams() throws IOException, InterruptedException {
    List<DemoNode> nodes = stage.cluster.nodes();
    Malformed source = new Malformed(seed);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      Attack.datagrams(nodes.get(i % nodes.size()).ports().udp(), 50, source::clientDatagram);
      Thread.sleep(100);
    }
  }

  private List<String> talk(Protocol protocol) throws IOException, InterruptedException {
    List<DemoNode> nodes = stage.cluster.nodes();
    List<String> findings = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(seed + protocol.name().hashCode());
    for (int node = 0; System.nanoTime() - endNanos < 0; node = (node + 1) % nodes.size()) {
      int port =
          switch (protocol) {
            case TCP -> nodes.get(node).ports().tcp();
            case HTTP -> nodes.get(node).ports().http();
            default -> stage.port(node, protocol.name().toLowerCase(Locale.ROOT));
          };
      long conversation = random.nextLong();
      String what = protocol + " conversation " + conversation + " with " + nodes.get(node).id();
      try {
        String answer = Talk.over(port, protocol.said(conversation));
        if (Talk.isTrace(answer)) {
          findings.add(what + " was answered: " + answer);
        }
      } catch (IOException e) {
        findings.add(what + " failed: " + e);
        Thread.sleep(100); // a closed port refuses at once
      }
    }
    return findings;
  }
}
