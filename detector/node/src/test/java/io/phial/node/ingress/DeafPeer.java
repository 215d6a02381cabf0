package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;

/** A peer that keeps sending requests and never reads, until its connection is closed. */
public final class DeafPeer {
  private static final long JOIN_MILLIS = 20_000;

  private final Thread writer;

  /** Writes requests to the connection. */
  @FunctionalInterface
  public interface Questions {
    /** Writes some requests. Fails once the connection is closed. */
    void send() throws IOException;
  }

  private DeafPeer(Questions questions) {
    writer = new Thread(() -> sendForEver(questions), "deaf-peer");
    writer.setDaemon(true);
    writer.start();
  }

  /** Starts sending on a new thread. */
  public static DeafPeer asking(Questions questions) {
    return new DeafPeer(questions);
  }

  private static void sendForEver(Questions questions) {
    try {
      while (true) {
        questions.send();
      }
    } catch (IOException e) {
      // The expected reset.
    }
  }

  /** Waits for the connection to close. Fails after 20 s. */
  public void awaitEnd() throws InterruptedException {
    writer.join(JOIN_MILLIS);
    assertThat(writer.isAlive()).as("the connection stands").isFalse();
  }
}
