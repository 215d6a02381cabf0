package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.phial.core.blind.BlindPeriods;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.Durations;
import io.phial.node.config.Settings;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks the order of durations that depend on each other, where neither follows from the other.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DurationOrderTest {
  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("io.phial");

  /** Each side is a sum of constants, which may be private, or of the defaults of settings. */
  @ParameterizedTest(name = "{0} < {1}")
  @CsvSource(
      delimiter = '<',
      textBlock =
          """
          # An alert about an overdue client leaves in time.
          BlindPeriods.ALERT_AFTER_NANOS + AlertTable.QUIET_MILLIS + NotificationScheduler.OVERDUE_GAP_MILLIS < BlindPeriods.ALERT_PROMISE_NANOS
          # Alertmanager hears of an alert again before it ends it.
          NotificationScheduler.REPEAT_MILLIS < AlertmanagerFormat.OPEN_MILLIS
          # A drained machine's agent is retired before it opens an alert.
          DarkMachineController.RETIRE_MILLIS < HealthEvaluator.MACHINE_NANOS_MIN
          # Whoever asks is still waiting when the answer comes.
          Peers.TIMEOUT_MILLIS < DiskWriter.WAIT_NANOS_MAX
          DiskWriter.WAIT_NANOS_MAX < HttpProtocol.ANSWER_MILLIS_MAX
          Router.CONFIRMATION_NANOS < Report.AGE_NANOS_MAX
          ClusterQueries.PEER_TIMEOUT < NodeRequests.READ_MILLIS
          ClusterQueries.PEER_TIMEOUT < http.query-timeout
          ClusterQueries.PEER_TIMEOUT < EjectionService.TIMEOUT
          EjectionService.TIMEOUT < ProtocolTimes.EJECTION_ANSWER_MILLIS
          AdminWriter.BEGIN_NANOS_MAX < http.query-timeout
          http.query-timeout < ApiOptions.TIMEOUT
          ExpectEndpoint.FIRST_CALL_SECONDS_MAX < ApiOptions.TIMEOUT
          ClusterSummary.RELAY_AFTER_MILLIS < ClusterSummary.WAIT_MILLIS
          UdpRegistrations.GATHER_NANOS_MAX < ProtocolOptions.ACK_TIMEOUT_NANOS_MAX
          # A handover ends before the next owner or the stopping node gives up.
          ClientStore.TIMINGS_MILLIS_MAX < Takeover.HANDOVER_NANOS_MAX
          PhialNode.DRAIN_NOTICE_MILLIS + ViewCoordinator.DRAIN_NANOS_MAX < node.stop-timeout
          # Verdicts wait until a returning node has joined the store.
          ViewCoordinator.REJOIN_NANOS < BlindPeriods.REJOIN_NANOS
          # A stalled owner stops judging before gossip can have declared it dead.
          Owner.FENCE_NANOS < member.stability
          # The pause between two ticks is no stall.
          StallDetector.TICK_NANOS < StallDetector.STALL_NANOS
          ReplicatedStore.TICK_MILLIS < PartitionRecovery.STALL_NANOS
          # Gossip does not take the close of an idle connection for a crash.
          GossipProtocol.CLOSE_NANOS_MAX < GossipLoop.IDLE_NANOS
          # The fastest client stays below its rate limit.
          SessionRateLimit.GAP_NANOS < ClientIds.INTERVAL_MILLIS_MIN
          # A client follows any delay that admission asks for.
          AdmissionControl.RETRY_SECONDS_MAX < ProtocolOptions.RETRY_AFTER_NANOS_MAX
          # A problem stays shown until the refused client tries again.
          ClientQuotas.RETRY_MILLIS + Backoff.AFTER_REFUSAL_NANOS_MAX < ClientQuotas.SHOWN_NANOS
          """)
  void shouldBeShorter(String shorter, String longer) throws Exception {
    assertThat(sum(shorter)).isLessThan(sum(longer));
  }

  @Test
  void shouldWaitForClientsThatBackOffEvenWithoutAReconnectGrace() throws Exception {
    var periods = new BlindPeriods(0, 0);
    assertThat(Duration.ofNanos(periods.refusal(null, 0, 0, 0).untilNanos()))
        .isGreaterThan(constant("Backoff.AFTER_REFUSAL_NANOS_MAX"))
        .isGreaterThan(constant("TcpProtocol.PAUSE_NANOS_MAX"));
  }

  @Test
  void shouldRefuseAQueryTimeoutAfterWhichAChangeCouldStillBegin() throws Exception {
    String timeout = constant("AdminWriter.BEGIN_NANOS_MAX").toMillis() + "ms";
    assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of(), Map.of("http.query-timeout", timeout)))
        .hasMessageContaining("query-timeout");
  }

  @Test
  void shouldAnswerBeforeTheChartsLivenessProbeGivesUp() throws Exception {
    String values = Files.readString(Path.of("../../helm/phial/values.yaml"));
    long seconds = Long.parseLong(find("liveness:.*timeoutSeconds: (\\d+)", values));
    assertThat(constant("HealthApi.LIVE_TIMEOUT")).isLessThan(Duration.ofSeconds(seconds));
  }

  private Duration sum(String names) throws IllegalAccessException {
    Duration sum = Duration.ZERO;
    for (String name : names.split(" \\+ ", -1)) {
      sum = sum.plus(Character.isUpperCase(name.charAt(0)) ? constant(name) : setting(name));
    }
    return sum;
  }

  private Duration constant(String name) throws IllegalAccessException {
    Field field =
        classes.stream()
            .flatMap(type -> type.getFields().stream())
            .filter(one -> one.getFullName().endsWith("." + name))
            .findFirst()
            .orElseThrow(() -> new AssertionError("there is no constant " + name))
            .reflect();
    field.setAccessible(true);
    return field.get(null) instanceof Duration duration
        ? duration
        : Duration.of(
            field.getLong(null), ChronoUnit.valueOf(find("(NANOS|MILLIS|SECONDS)", name)));
  }

  private static Duration setting(String name) {
    return Settings.all().stream()
        .filter(setting -> setting.name().equals(name))
        .map(setting -> Durations.parse(setting.defaultText()))
        .findFirst()
        .orElseThrow(() -> new AssertionError("there is no setting " + name));
  }

  private static String find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as(pattern).isTrue();
    return matcher.group(1);
  }
}
