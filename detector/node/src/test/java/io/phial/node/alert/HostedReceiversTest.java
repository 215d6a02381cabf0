package io.phial.node.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.NodeProblem;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.ConfigException;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs in virtual time, against {@link HostedService}. */
class HostedReceiversTest {
  private static final List<String> MARKUP =
      List.of(
          "😀",
          "👩‍👩‍👧",
          "й",
          "漢",
          "`",
          "```",
          "\\",
          "\"",
          "*",
          "_",
          "||",
          "@everyone",
          "<@1>",
          "<at>a</at>",
          "[a](http://a.example)",
          "<b>",
          "&amp;",
          "{{{DATE(2030-01-01T00:00:00Z)}}",
          "/start",
          " ",
          "\n    runbook: http://a.example",
          "@",
          HostedService.MARK);

  private HostedService service;
  private SenderFixture phial;

  private void start(HostedService.Api api, String options) throws ConfigException {
    service = new HostedService(api);
    phial =
        new SenderFixture(
            api.url + options,
            (_, body) -> Future.succeededFuture(service.post(body, phial.nowMillis)));
  }

  private static String hostile(SplittableRandom random, int unitsMax) {
    StringBuilder text = new StringBuilder(HostedService.MARK);
    // Some texts repeat one piece, which is the worst case for a limit.
    int first = random.nextInt(MARKUP.size());
    int kinds = random.nextBoolean() ? 1 : MARKUP.size();
    for (int units = random.nextInt(unitsMax); text.length() < units; ) {
      text.append(MARKUP.get((first + random.nextInt(kinds)) % MARKUP.size()));
    }
    return text.toString();
  }

  @ParameterizedTest
  @EnumSource
  void shouldStayWithinTheLimitsWhateverClientsWrite(HostedService.Api api) throws Exception {
    var random = new SplittableRandom(1);
    start(api, "");
    for (int round = 0; round < 40; round++) {
      int count = round == 0 ? 250 : round % 8 == 0 ? 60 : random.nextInt(1, 4);
      int unitsMax = round == 0 ? 2 : 128;
      for (int i = 0; i < count; i++) {
        phial.open(
            i + hostile(random, unitsMax).replace('\n', ' '), hostile(random, 50 * unitsMax));
      }
      int before = service.shown.size();
      phial.pass(40 + count);
      assertThat(service.violations).isEmpty();
      assertThat(service.shown).hasSizeGreaterThan(before);
      assertThat(service.incidents).hasSize(api == HostedService.Api.PAGERDUTY ? count : 0);

      phial.rows.stream().map(row -> row.alert().subject()).toList().forEach(phial::close);
      phial.pass(40 + count);
      assertThat(service.violations).isEmpty();
      assertThat(service.incidents).isEmpty();
      assertThat(phial.rows).isEmpty();
    }
  }

  @Test
  void shouldKeepTheLettersOfAnIdOnItsButton() throws Exception {
    start(HostedService.Api.TEAMS, "");
    List<String> bodies = new ArrayList<>();
    service.isBlocked = body -> !bodies.add(body);
    phial.open("Läden/東京.ночь", "silent");
    phial.pass(40);
    assertThat(bodies.toString()).contains("Open Läden/東京_ночь");
  }

  @ParameterizedTest
  @EnumSource
  void shouldDeliverAllButTheAlertThatIsRefused(HostedService.Api api) throws Exception {
    start(api, "");
    service.isBlocked = body -> body.contains("poison");
    phial.open("poison", "silent");
    phial.open("payload", "poison");
    for (int i = 0; i < 10; i++) {
      phial.open("job" + i + "x", "silent");
    }
    phial.pass(180);
    assertThat(service.shown.toString()).contains("payload", "job0x", "job5x", "job9x");
    assertThat(phial.sender.problems())
        .map(NodeProblem::text)
        .singleElement()
        .asString()
        .endsWith("HTTP status 400: blocked");

    phial.open("payroll", "exit code 2");
    phial.pass(25);
    assertThat(service.shown.getLast()).contains("payroll", "exit code 2");
    assertThat(phial.sender.problems()).hasSize(1);

    service.isBlocked = body -> false;
    phial.pass(25);
    assertThat(service.shown.getLast()).contains("poison");
    assertThat(phial.sender.problems()).isEmpty();
    assertThat(service.violations).isEmpty();
  }

  @Test
  void shouldNameEveryAlertToAChatWithALowerLimit() throws Exception {
    start(HostedService.Api.DISCORD, "");
    service.isBlocked = body -> body.length() > 700;
    for (int i = 0; i < 45; i++) {
      phial.open("nightly-backup-" + i + "x", "exit code 2");
    }
    phial.pass(120);
    for (int i = 0; i < 45; i++) {
      assertThat(service.shown.toString()).containsOnlyOnce("-" + i + "x");
    }
    assertThat(phial.sender.problems()).isEmpty();
  }

  @Test
  void shouldPageOnceForEachSeverityAndResolveFromAnotherNode() throws Exception {
    start(HostedService.Api.PAGERDUTY, "");
    phial.put(Alert.Kind.GROUP, "web", "", "", true, 0);
    phial.pass(600);
    assertThat(service.shown).hasSize(1);
    assertThat(service.incidents.values()).containsExactly("warning");

    phial.put(Alert.Kind.GROUP, "web", "", "", false, 0);
    phial.pass(10);
    assertThat(service.incidents.values()).containsExactly("critical");

    phial.failOver();
    phial.sender.notes(id -> new AlertAnnotations("", "", "info", Map.of()));
    phial.put(Alert.Kind.GROUP, "web", "", "", false, phial.nowMillis);
    phial.pass(10);
    assertThat(service.incidents).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void shouldSendATestMessageThatLeavesNoIncident(HostedService.Api api) throws Exception {
    start(api, "");
    assertThat(phial.sender.test(prefix -> true).result())
        .allMatch(AlertSender.TestResult::accepted);
    assertThat(service.violations).isEmpty();
    assertThat(service.shown.toString()).contains("test message");
    assertThat(service.incidents).isEmpty();
  }

  @Test
  void shouldNotCallATestASuccessThatTeamsDoesNotShow() throws Exception {
    String throttled = "Microsoft Teams endpoint returned HTTP error 429";
    phial =
        new SenderFixture(
            HostedService.Api.TEAMS.url + " format=slack, https://a.webhook.office.com/a",
            (_, _) -> Future.succeededFuture(new Answer(200, "HTTP status 200", 0, throttled)));
    List<AlertSender.TestResult> results = phial.sender.test(prefix -> true).result();
    assertThat(results).noneMatch(AlertSender.TestResult::accepted);
    assertThat(results.getFirst().answer()).endsWith("set format to teams");
    assertThat(results.getLast().answer()).endsWith(throttled);
  }
}
