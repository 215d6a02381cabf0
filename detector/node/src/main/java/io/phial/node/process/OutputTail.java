package io.phial.node.process;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The end of a command's output. Thread-safe. */
public final class OutputTail {
  private final int bytesMax;
  private byte[] end = {};
  private volatile String failure = "";

  /** Creates a tail that keeps this many bytes. */
  public OutputTail(int bytesMax) {
    this.bytesMax = bytesMax;
  }

  synchronized void append(byte[] chunk) {
    byte[] both = Arrays.copyOf(end, end.length + chunk.length);
    System.arraycopy(chunk, 0, both, end.length, chunk.length);
    end = Arrays.copyOfRange(both, Math.max(0, both.length - bytesMax), both.length);
  }

  void fail(String cause) {
    failure = "cannot write its output: " + cause;
  }

  /** Returns what is kept, read as UTF-8. */
  public synchronized String text() {
    return new String(end, StandardCharsets.UTF_8);
  }

  /** Says why output was lost, which the command itself cannot know. Empty if none was. */
  public String failure() {
    return failure;
  }
}
