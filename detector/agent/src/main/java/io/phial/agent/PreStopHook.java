package io.phial.agent;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.time.Instant;

/**
 * The sidecar's preStop hook, which tells the agent that its pod is ending. It writes a file,
 * because that needs no port and also reaches an agent that is still starting.
 */
public final class PreStopHook {
  /** Names the file. Only a sidecar has this variable. */
  static final String VARIABLE = "PHIAL_AGENT_ENDING_FILE";

  private PreStopHook() {}

  /** Writes the file. */
  public static void main(String[] args) throws IOException {
    new FileOutputStream(System.getenv(VARIABLE)).close();
  }

  /** An older file does not count: the kubelet also runs the hook before it rebuilds a pod. */
  static boolean hasRun(String file) {
    long writtenMillis = file.isEmpty() ? 0 : new File(file).lastModified();
    return writtenMillis > 0
        && Instant.ofEpochMilli(writtenMillis)
            .isAfter(ProcessHandle.current().info().startInstant().orElse(Instant.EPOCH));
  }
}
