package io.phial.client;

import io.phial.Endpoint;
import io.phial.Transport;
import java.time.Duration;
import java.util.List;

/** The examples of {@link Phial}'s documentation, word for word, so that they compile. */
final class PhialExamples {
  private PhialExamples() {}

  private static void work() {}

  private static void log(String line) {
    System.out.println(line);
  }

  static void shortOne() {
    Phial.connect("worker-7", "10.0.0.1:7070", "10.0.0.2:7070").run(() -> work());
  }

  static void longOne() {
    Phial phone =
        Phial.builder()
            .id("phone-7")
            .nodes(List.of(Endpoint.parse("10.0.0.1:7070"), Endpoint.parse("10.0.0.2:7070")))
            .transport(Transport.TCP)
            .interval(Duration.ofSeconds(30))
            .profile("im")
            .listener(
                new ConnectionStatusListener() {
                  @Override
                  public void onRedirected(Endpoint from, Endpoint to) {
                    log("beats go to " + to);
                  }
                })
            .connect();
    phone.background(true);
  }

  private static void send(String address, byte[] datagram) {
    log(address + " " + datagram.length);
  }

  private static byte[] receiveUntil(long nanos) {
    return new byte[(int) Math.min(0, nanos)];
  }

  /** The example from {@link DrivenClient}. */
  static void drivenOne(List<String> addresses) {
    DrivenClient client =
        Phial.builder()
            .id("worker-7")
            .nodes(List.of(Endpoint.parse("10.0.0.1:7070"), Endpoint.parse("10.0.0.2:7070")))
            .driven((node, datagram) -> send(addresses.get(node), datagram));
    client.start(System.nanoTime());
    while (!client.isOver()) {
      byte[] answer = receiveUntil(client.wakeAtNanos());
      if (answer.length > 0) {
        client.receive(DrivenClient.ANY_NODE, answer, answer.length, System.nanoTime());
      }
      client.wake(System.nanoTime());
    }
  }
}
