package io.phial.node.logging;

import static io.phial.node.NodeFixture.until;

import io.phial.node.config.LogFormat;
import io.phial.node.config.LogLevel;
import io.phial.node.config.NodeConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FailedWriteTest {
  private final ByteArrayOutputStream written = new ByteArrayOutputStream();
  private volatile boolean isFull = true;

  @Test
  void shouldShowAFullDiskAndWriteAgainOnceThereIsRoom() throws Exception {
    OutputStream disk =
        new OutputStream() {
          @Override
          public void write(int next) throws IOException {
            if (isFull) {
              throw new IOException("No space left on device");
            }
            written.write(next);
          }
        };
    try (Logging logging =
        Logging.configure(new NodeConfig.Log(LogFormat.TEXT, LogLevel.INFO, LogLevel.WARN), disk)) {
      LoggerFactory.getLogger(FailedWriteTest.class).info("lost");
      until("a problem", () -> Logging.problems().toString().contains("No space left"));

      isFull = false;
      until("its end", () -> Logging.problems().isEmpty());
      LoggerFactory.getLogger(FailedWriteTest.class).info("back");

      logging.flush();
      until("the next line", () -> written.toString(StandardCharsets.UTF_8).contains("back"));
      until(
          "the count",
          () -> written.toString(StandardCharsets.UTF_8).contains("log lines dropped: "));
    }
  }
}
