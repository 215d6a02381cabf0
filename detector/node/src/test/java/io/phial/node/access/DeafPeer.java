package io.phial.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;

/** A peer that asks for ever and never reads an answer, until its connection is ended. */
public final class DeafPeer {
  private static final long JOIN_MILLIS = 20_000;

  private final Thread writer;

  /** What writes some questions to the connection. */
  @FunctionalInterface
  public interface Questions {
    /** Writes them; fails when the connection has ended. */
    void send() throws IOException;
  }

  private DeafPeer(Questions questions) {
    writer = new Thread(() -> sendForEver(questions), "deaf-peer");
    writer.setDaemon(true);
    writer.start();
  }

  /** Begins to ask, on a thread of its own. */
  public static DeafPeer asking(Questions questions) {
    return new DeafPeer(questions);
  }

  private static void sendForEver(Questions questions) {
    try {
      while (true) {
        questions.send();
      }
    } catch (IOException e) {
      // Reset, as it should be.
    }
  }

  /** Waits until its connection is ended; fails when it still stands after 20 s. */
  public void awaitEnd() throws InterruptedException {
    writer.join(JOIN_MILLIS);
    assertThat(writer.isAlive()).as("the connection stands").isFalse();
  }
}
