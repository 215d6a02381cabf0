package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.agent.LivenessReporter.Phase;
import io.phial.agent.LivenessReporter.Status;
import io.phial.protocol.ProtocolTimes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailedCheckReporterTest {
  private static final long SECOND = 1_000_000_000L;

  private final List<String> sent = new ArrayList<>();
  private boolean isReachable = true;
  private final FailedCheckReporter reporter =
      new FailedCheckReporter(check -> sent.add(check.encode()) && isReachable, 5 * SECOND);

  private static Status now(Phase phase, String detail) {
    return new Status(phase, detail, false, 0, null);
  }

  @Test
  void shouldReportEachCauseAndTheEndOfTheStartLimit() {
    for (int second = 0; second < 8; second++) {
      reporter.tell(now(Phase.WAITING, second < 2 ? "refused" : "404"), second * SECOND);
    }
    assertThat(sent)
        .containsExactly(
            "state=starting wait=5000ms reason=refused",
            "state=starting wait=3000ms reason=404",
            "state=failed reason=never came up: 404");
  }

  @Test
  void shouldRepeatAFailureRegularlyAndWhenItIsNotConfirmed() {
    reporter.tell(now(Phase.BEATING, "200"), 0);
    reporter.tell(now(Phase.FAILING, "503"), 0);
    isReachable = false;
    reporter.tell(now(Phase.GONE, "exited"), 0);
    isReachable = true;
    reporter.tell(now(Phase.GONE, "exited"), 1);
    reporter.tell(now(Phase.GONE, "exited"), ProtocolTimes.FAILED_CHECK_REPEAT_NANOS);
    assertThat(sent).hasSize(2);
    reporter.tell(now(Phase.GONE, "exited"), ProtocolTimes.FAILED_CHECK_REPEAT_NANOS + 1);
    reporter.tell(now(Phase.LEFT, "exited"), 3 * ProtocolTimes.FAILED_CHECK_REPEAT_NANOS);
    assertThat(sent).hasSize(3).containsOnly("state=failed reason=exited");
  }

  @Test
  void shouldCancelOnlyAStartWhoseEndWasAnnouncedInTime() {
    Status announced = new Status(Phase.WAITING, "404", true, 0, null);
    reporter.cancelStart(now(Phase.WAITING, "404"), 0);
    reporter.cancelStart(announced, 5 * SECOND);
    assertThat(sent).isEmpty();
    reporter.cancelStart(announced, 0);
    assertThat(sent).containsExactly("state=cancelled reason=stopped while starting");
  }
}
