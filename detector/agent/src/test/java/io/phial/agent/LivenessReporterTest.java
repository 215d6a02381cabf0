package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatus;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LivenessReporterTest {
  private final List<String> said = new ArrayList<>();
  private final List<String> checks = new ArrayList<>();
  private final Puppet process = new Puppet();
  private final Puppet port = new Puppet();
  private final ByteArrayOutputStream logged = new ByteArrayOutputStream();
  private final Log log = new Log(new PrintStream(logged, true, StandardCharsets.UTF_8));
  private long nowNanos;
  private Runnable whileReporting = () -> {};
  private LivenessReporter reporter =
      new LivenessReporter(
          List.of(process, port), null, this::sender, log, "ip=10.0.0.1", 0, () -> 0);

  private static final class Puppet implements ProgramWatch {
    WatchResult next = WatchResult.absent("not yet");

    @Override
    public WatchResult look() {
      return next;
    }

    @Override
    public WatchResult glance() {
      return next;
    }
  }

  private HeartbeatSender sender(long startCount) {
    return new HeartbeatSender() {
      @Override
      public void beat(String payload) {
        said.add(startCount + " beat " + payload);
      }

      @Override
      public void checked(String problem) {
        checks.add(startCount + " " + (problem.isEmpty() ? "passed" : problem));
      }

      @Override
      public void left(String how) {
        said.add((startCount + " left " + how).strip());
      }

      @Override
      public void gone(String how) {
        said.add(startCount + " gone " + how);
        whileReporting.run();
      }

      @Override
      public void handedOver() {
        said.add(startCount + " handed over");
      }

      @Override
      public void abandoned() {
        said.add(startCount + " abandoned");
      }

      @Override
      public ConnectionStatus status() {
        return new ConnectionStatus(true, new Endpoint("a", 1), Duration.ofSeconds(1), 1, 1, 1, "");
      }
    };
  }

  private List<String> drain() {
    List<String> all = List.copyOf(said);
    said.clear();
    return all;
  }

  private void bothAlive(long birth) {
    process.next = WatchResult.alive("process 7", birth);
    port.next = WatchResult.alive("port 80", 0);
    reporter.look();
  }

  @Test
  void shouldReportACrashAlthoughThePodIsEnding() {
    process.next = WatchResult.alive("process 7", 1);
    port.next = WatchResult.alive("port 80", 0);
    reporter.look();
    reporter.ending();
    reporter.podEndsWhen(() -> true);

    process.next = WatchResult.crashed("exited with code 3");
    reporter.glance();

    assertThat(said).endsWith("1 gone exited with code 3");
  }

  @Test
  void shouldAnswerProbesWhileAReportWaitsForTheCluster() {
    bothAlive(1);
    whileReporting =
        () -> CompletableFuture.supplyAsync(reporter::now).orTimeout(30, TimeUnit.SECONDS).join();
    process.next = WatchResult.gone("killed");
    reporter.glance();
    assertThat(drain()).endsWith("1 gone killed");
  }

  @Test
  void shouldSendNoBeatBeforeTheProgramIsThere() {
    reporter.look();
    reporter.glance();
    assertThat(drain()).isEmpty();
    assertThat(reporter.now().phase()).isEqualTo(LivenessReporter.Phase.WAITING);
  }

  @Test
  void shouldLogEachCauseOfAFailedCheckOnce() {
    process.next = WatchResult.alive("process 7", 1);
    for (String cause : List.of("refused", "refused", "404", "404")) {
      port.next = WatchResult.silent(cause);
      reporter.look();
    }
    assertThat(logged.toString(StandardCharsets.UTF_8))
        .hasLineCount(2)
        .containsSubsequence("refused", "404");
  }

  @Test
  void shouldKeepBeatingAndReportEachCheckWhenOneWatchFails() {
    bothAlive(5);
    reporter.look();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 beat ");
    port.next = WatchResult.silent("no answer");
    reporter.look();
    reporter.glance();
    assertThat(drain()).containsExactly("1 beat ");
    assertThat(reporter.now().phase()).isEqualTo(LivenessReporter.Phase.FAILING);
    bothAlive(5);
    assertThat(drain()).containsExactly("1 beat ");
    assertThat(checks).containsExactly("1 passed", "1 passed", "1 no answer", "1 passed");
    assertThat(reporter.now().incarnations()).isEqualTo(1);
  }

  @Test
  void shouldBeatBeforeACheckThatMayBeSlow() {
    ProgramWatch slow =
        () -> {
          said.add("check");
          return WatchResult.alive("at last", 0);
        };
    reporter = new LivenessReporter(List.of(slow), null, this::sender, log, "", 0, () -> 0);
    reporter.look();
    drain();
    reporter.look();
    assertThat(drain()).containsExactly("1 beat ", "check");
  }

  @Test
  void shouldFindAnExitByAQuickCheckAndStartANewIncarnationAfterwards() {
    bothAlive(5);
    drain();
    process.next = WatchResult.gone("process 7 is gone");
    reporter.glance();
    assertThat(drain()).containsExactly("1 gone process 7 is gone");
    reporter.look();
    reporter.glance();
    assertThat(drain()).isEmpty();
    bothAlive(9);
    assertThat(drain()).containsExactly("2 beat ip=10.0.0.1");
    assertThat(reporter.now().incarnations()).isEqualTo(2);
  }

  @Test
  void shouldLeaveWhenAProgramDrainsAfterItHasAnnouncedItsExit() {
    bothAlive(5);
    reporter.leave();
    port.next = WatchResult.silent("answered 503");
    reporter.look();
    reporter.look();

    assertThat(drain()).endsWith("1 left");
    assertThat(checks).containsExactly("1 passed");
  }

  @Test
  void shouldTellThatItLeftWhenItsEndWasAnnounced() {
    bothAlive(5);
    reporter.leave();
    reporter.look();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 beat ");
    process.next = WatchResult.gone("process 7 is gone");
    reporter.glance();
    assertThat(drain()).containsExactly("1 left");
    assertThat(reporter.now().phase()).isEqualTo(LivenessReporter.Phase.LEFT);
    bothAlive(9);
    process.next = WatchResult.gone("process 8 is gone");
    reporter.glance();
    assertThat(drain()).containsExactly("2 beat ip=10.0.0.1", "2 gone process 8 is gone");
  }

  @Test
  void shouldBeatOnForASuccessorAndReportItsCrash() {
    bothAlive(5);
    reporter.leave();
    bothAlive(6);
    process.next = WatchResult.gone("killed");
    reporter.glance();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 beat ", "1 gone killed");
  }

  @Test
  void shouldNotCallAProgramGoneThatOutlivesTheAgent() {
    bothAlive(5);
    reporter.ending();
    reporter.stop();
    bothAlive(5);
    reporter.glance();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 handed over");
  }

  @Test
  void shouldNotVouchForAProgramThatHangsWhenTheAgentStops() {
    bothAlive(5);
    port.next = WatchResult.silent("no answer");
    reporter.look();
    reporter.stop();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 beat ", "1 abandoned");
  }

  @Test
  void shouldTellThatItLeftWhenItEndsTogetherWithTheAgent() {
    bothAlive(5);
    reporter.ending();
    assertThat(reporter.isWatching()).isTrue();
    process.next = WatchResult.gone("process 7 is gone");
    reporter.glance();
    assertThat(reporter.isWatching()).isFalse();
    reporter.stop();
    assertThat(drain()).containsExactly("1 beat ip=10.0.0.1", "1 left");
  }

  @Test
  void shouldAnswerWhileALookWaitsForAProgramThatHangs() throws Exception {
    CountDownLatch looking = new CountDownLatch(1);
    CountDownLatch answered = new CountDownLatch(1);
    ProgramWatch hanging =
        new ProgramWatch() {

          @Override
          public WatchResult look() {
            looking.countDown();
            try {
              return answered.await(30, TimeUnit.SECONDS)
                  ? WatchResult.alive("at last", 0)
                  : WatchResult.silent("the look held up the others");
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          }
        };
    LivenessReporter patient =
        new LivenessReporter(List.of(hanging), null, this::sender, log, "", 0, () -> 0);
    Thread watcher = new Thread(patient::look);
    watcher.start();
    looking.await();
    patient.now();
    patient.ending();
    answered.countDown();
    watcher.join();
    assertThat(patient.now().detail()).isEqualTo("at last");
  }

  @Test
  void shouldPassPushedBeatsOnAfterTheEndWasAnnouncedAndLeaveWhenTheyCease() {
    long[] now = {0};
    PushedBeatWatch push = new PushedBeatWatch(() -> now[0], 3);
    LivenessReporter pushed =
        new LivenessReporter(List.of(push), push, this::sender, log, "", 0, () -> 0);
    pushed.push("");
    pushed.ending();
    pushed.push("");
    pushed.look();
    assertThat(drain()).as("no new life").containsExactly("1 beat ", "1 beat ");
    now[0] = 3;
    pushed.look();
    assertThat(drain()).containsExactly("1 left");
    pushed.push("");
    pushed.stop();
    assertThat(drain()).containsExactly("2 beat ", "2 left");
  }

  @Test
  void shouldPassPushedBeatsOnAtOnceAndLeaveWhenToldSo() {
    long[] now = {0};
    PushedBeatWatch push = new PushedBeatWatch(() -> now[0], 3);
    LivenessReporter pushed =
        new LivenessReporter(List.of(push), push, this::sender, log, "", 0, () -> 0);
    pushed.look();
    pushed.push("a=1");
    pushed.push("");
    pushed.look();
    assertThat(drain()).containsExactly("1 beat a=1", "1 beat ");
    now[0] = 3;
    pushed.look();
    assertThat(pushed.now().phase()).isEqualTo(LivenessReporter.Phase.SILENT);
    pushed.leave();
    pushed.look();
    assertThat(pushed.now().phase()).isEqualTo(LivenessReporter.Phase.LEFT);
    pushed.push("");
    assertThat(drain()).containsExactly("1 left", "2 beat ");
    assertThat(checks).isEmpty();
  }

  @Test
  void shouldRefuseAPushWhenItWatchesByItself() {
    assertThatIllegalStateException().isThrownBy(() -> reporter.push(""));
  }

  private void exitInAPod() {
    reporter =
        new LivenessReporter(
            List.of(process, port), null, this::sender, log, "", 10, () -> nowNanos);
    bothAlive(5);
    drain();
    process.next = WatchResult.gone("exited");
    reporter.glance();
    process.next = WatchResult.absent("no process");
    nowNanos = 9;
    reporter.look();
    assertThat(drain()).containsExactly("1 beat ");
  }

  @ParameterizedTest
  @CsvSource({"true, '1 left ended with its pod, exit code unknown'", "false, 1 gone killed"})
  void shouldWaitToSeeWhetherItsPodsDeletionHasKilledTheProgram(boolean isDeleted, String last) {
    reporter =
        new LivenessReporter(
            List.of(process, port), null, this::sender, log, "", 10, () -> nowNanos);
    reporter.letFailuresWait();
    bothAlive(5);
    drain();
    process.next = WatchResult.crashed("killed");
    reporter.glance();
    reporter.ending();
    assertThat(drain()).isEmpty();
    reporter.podEndsWhen(() -> isDeleted);
    nowNanos = 10;
    reporter.glance();
    assertThat(drain()).containsExactly(last);
  }

  @Test
  void shouldLeaveWhenThePodEndsSoonAfterTheProgram() {
    exitInAPod();
    reporter.ending();
    reporter.stop();
    assertThat(drain()).containsExactly("1 left ended with its pod, exit code unknown");
  }

  @Test
  void shouldReportACrashWhenThePodGoesOn() {
    exitInAPod();
    nowNanos = 10;
    reporter.glance();
    assertThat(drain()).containsExactly("1 gone exited");
  }

  @Test
  void shouldReportACrashWhenTheProgramRestartsDuringTheWait() {
    exitInAPod();
    bothAlive(6);
    assertThat(drain()).containsExactly("1 beat ", "1 gone exited", "2 beat ");
    assertThat(checks).as("an exit is no failed check").containsExactly("1 passed", "2 passed");
  }

  @Test
  void shouldLeaveAsSoonAsItsPodEndsAndSayNoMore() {
    bothAlive(5);
    drain();
    reporter.podEndsWhen(() -> true);
    bothAlive(5);
    assertThat(drain()).containsExactly("1 beat ", "1 left ended with its pod, exit code unknown");
    port.next = WatchResult.silent("answers 503");
    reporter.look();
    bothAlive(5);
    port.next = WatchResult.gone("exited");
    reporter.look();
    reporter.stop();
    assertThat(drain()).isEmpty();
  }
}
