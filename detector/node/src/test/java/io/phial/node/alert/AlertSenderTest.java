package io.phial.node.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.NodeProblem;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs in virtual time. */
class AlertSenderTest {
  private final Set<String> away = new HashSet<>();
  private final List<String> accepted = new ArrayList<>();
  private final List<SavedAlert> alerts = new ArrayList<>();
  private long nowMillis = 1_000_000_000_000L;
  private boolean canTell = true;
  private AlertSender delivery;

  private void start(String receivers) throws ConfigException {
    var settings =
        Map.of(
            "PHIAL_ALERTS_RECEIVERS",
            receivers,
            "PHIAL_ALERTS_WATCHDOG_URL",
            "http://dog/",
            "PHIAL_HTTP_PUBLIC_URL",
            "http://page/");
    delivery =
        new AlertSender(
            ConfigLoader.load(null, settings, Map.of()).config(),
            (receiver, body) -> {
              if (away.contains(receiver.name())) {
                return Future.succeededFuture(new Answer(404, "HTTP status 404", 0));
              }
              accepted.add(receiver.name() + " " + body);
              return Future.succeededFuture(new Answer(200, "HTTP status 200", 0));
            },
            () -> "http://own",
            new SimpleMeterRegistry());
  }

  private void add(Alert.Kind kind, String subject, long closedAtMillis, String... clients) {
    var alert =
        Alert.of(
            kind + subject, kind, subject, Math.max(1, clients.length), "why", 1, closedAtMillis);
    alerts.removeIf(row -> row.alert().key().equals(alert.key()));
    alerts.add(
        new SavedAlert(
            alert,
            List.of(clients),
            0,
            closedAtMillis,
            0,
            false,
            0,
            0,
            false,
            0,
            false,
            false,
            false,
            null));
  }

  private void pass(int seconds) {
    accepted.clear();
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      delivery.step(alerts, alert -> false, canTell, nowMillis, 0);
    }
  }

  private List<String> heardBy(String name) {
    return accepted.stream().filter(message -> message.startsWith(name + " ")).toList();
  }

  @Test
  void shouldNotRepeatTheAlertOfARecoveredClientWhileItIsCutOff() throws ConfigException {
    start("pager http://b/ format=alertmanager");
    add(Alert.Kind.CLIENT, "a", 0, "a");
    pass(10);
    SavedAlert failing = alerts.get(0);
    alerts.set(
        0,
        new SavedAlert(
            failing.alert(), List.of(), 0, 1, 0, false, 0, 0, false, 0, false, false, false, null));
    pass(70);
    assertThat(heardBy("pager")).isNotEmpty();

    delivery.cutOff(true, false);
    pass(130);
    assertThat(heardBy("pager")).isEmpty();

    alerts.set(0, failing);
    pass(10);
    assertThat(heardBy("pager")).hasSize(1);
  }

  @Test
  void shouldLinkAnAlertAboutPhialToItsSectionOfTheRunbook() throws ConfigException {
    start("chat http://a/ format=slack, pager http://b/ format=alertmanager");
    var alert = Alert.of("problem:n1:DATA_DIR", Alert.Kind.PHIAL, "n1", 1, "why", 1, 0);
    alerts.add(
        new SavedAlert(
            alert, List.of(), 0, 0, 0, false, 0, 0, false, 0, false, false, false, null));
    pass(10);
    assertThat(heardBy("chat").get(0)).contains("runbook: <http://page/runbook#data-dir>");
    assertThat(heardBy("pager").get(0))
        .contains("\"runbook_url\":\"http://page/runbook#data-dir\"");
  }

  @Test
  void shouldSendNoEndWhileARelapseOfTheClientIsPending() throws ConfigException {
    start("chat http://a/");
    add(Alert.Kind.CLIENT, "a", 0);
    pass(10);
    add(Alert.Kind.CLIENT, "a", nowMillis);
    var relapse = Alert.of("CLIENTa", Alert.Kind.CLIENT, "a", 1, "why", 0, 0);
    alerts.add(
        new SavedAlert(
            relapse, List.of("a"), 0, 0, 0, false, 0, 0, false, 0, false, false, false, null));
    pass(60);
    assertThat(heardBy("chat")).isEmpty();

    alerts.remove(1);
    pass(10);
    assertThat(heardBy("chat")).singleElement().asString().contains("RESOLVED");
  }

  @Test
  void shouldTellAReceiverOnlyAboutItsPrefix() throws ConfigException {
    start("all http://ntfy/, web http://ntfy/ prefix=shop/web, bank http://ntfy/ prefix=bank/");
    add(Alert.Kind.CLIENT, "shop/web/1", 0);
    add(Alert.Kind.CLIENT, "shop/webhooks", 0);
    add(Alert.Kind.MANY, "shop/", 0);
    add(Alert.Kind.MANY, "", 0, "a", "b");
    add(Alert.Kind.GROUP, "bank", 0);
    add(Alert.Kind.PHIAL, "n1", 0);
    pass(10);
    assertThat(heardBy("all")).singleElement().asString().hasLineCount(7);
    assertThat(heardBy("web"))
        .containsExactly(
            "web ALERT: shop/web/1: why\nALERT: shop/: many clients have failed, perhaps also yours\nhttp://page/#/clients/shop%2Fweb%2F1\nhttp://page/#/groups/shop%2F");
    assertThat(heardBy("bank")).containsExactly("bank ALERT: bank: why\nhttp://page/#/groups/bank");
  }

  @Test
  void shouldTellEveryReceiverOfBlindTimeButNameOnlyItsOwnMembers() throws ConfigException {
    start("web http://ntfy/ prefix=shop/web/");
    add(Alert.Kind.BLIND, "stall", 0);
    var members = List.of(new Alert.Member("shop/db/0", "a"), new Alert.Member("shop/web/0", "b"));
    var group =
        new Alert(
            "g",
            Alert.Kind.GROUP,
            "shop/",
            "shop",
            1,
            List.of(),
            "why",
            "",
            "",
            "",
            1,
            0,
            members,
            false,
            Alert.Basis.CONFIRMED,
            Alert.Ending.RECOVERED);
    alerts.add(
        new SavedAlert(
            group, List.of(), 0, 0, 0, false, 0, 0, false, 0, false, false, false, null));
    pass(10);
    assertThat(heardBy("web"))
        .singleElement()
        .asString()
        .contains("ALERT: Phial stall", "shop/web/0: b")
        .doesNotContain("shop/db");
  }

  @Test
  void shouldTellOfAWiderGroupedAlertOnlyThoseWhoseClientsAreInIt() throws ConfigException {
    start("web http://ntfy/ prefix=shop/web-, bank http://ntfy/ prefix=bank/");
    add(Alert.Kind.MANY, "shop/", 0, "shop/db-1", "shop/db-2");
    add(Alert.Kind.MANY, "", 0, "loud/1", "bank/db");
    pass(60);
    assertThat(heardBy("web")).isEmpty();
    assertThat(heardBy("bank"))
        .containsExactly(
            "bank ALERT: clients: 1 client has failed\n    such as bank/db\nhttp://page/");

    add(Alert.Kind.MANY, "", 0, "loud/1");
    pass(600);
    assertThat(heardBy("bank")).isEmpty();
    add(Alert.Kind.MANY, "", nowMillis);
    add(Alert.Kind.MANY, "shop/", nowMillis);
    pass(60);
    assertThat(heardBy("web")).isEmpty();
    assertThat(heardBy("bank")).singleElement().asString().contains("RESOLVED");
    assertThat(alerts).allMatch(row -> delivery.isSettled(row.alert()));
  }

  @Test
  void shouldMentionAWiderGroupedAlertThatEndedWhileTheReceiverWasAway() throws ConfigException {
    start("bank http://ntfy/ prefix=bank/");
    away.add("bank");
    add(Alert.Kind.MANY, "", 0, "loud/1", "bank/db");
    pass(60);
    add(Alert.Kind.MANY, "", nowMillis);
    var saved = delivery.state();
    start("bank http://ntfy/ prefix=bank/");
    delivery.restore(saved);
    assertThat(delivery.isSettled(alerts.get(0).alert())).isFalse();
    away.clear();
    pass(70);
    assertThat(heardBy("bank")).singleElement().asString().contains("OPENED AND RESOLVED");
  }

  @Test
  void shouldKeepAClosedAlertForAReceiverThatIsAway() throws ConfigException {
    start("a http://ntfy/, b http://ntfy/, other http://ntfy/ prefix=other/");
    away.addAll(List.of("b", "other"));
    add(Alert.Kind.CLIENT, "web", nowMillis + 1);
    pass(600);
    assertThat(heardBy("a")).hasSize(1);
    assertThat(delivery.isSettled(alerts.get(0).alert())).isFalse();
    assertThat(delivery.problems())
        .map(NodeProblem::text)
        .containsExactly("the receiver b does not accept alerts: HTTP status 404");
    assertThat(delivery.problems().get(0).beganAgoMillis()).isBetween(590_000L, 600_000L);

    away.remove("b");
    pass(600);
    assertThat(heardBy("a")).isEmpty();
    assertThat(heardBy("b")).singleElement().asString().contains("OPENED AND RESOLVED", "web");
    assertThat(delivery.isSettled(alerts.get(0).alert())).isTrue();
    assertThat(delivery.problems()).isEmpty();
  }

  @Test
  void shouldCallTheWatchdogOnlyWhileItCanJudgeAndDeliver() throws ConfigException {
    start("chat http://chat/");
    pass(600);
    assertThat(heardBy("watchdog")).hasSize(10);
    canTell = false;
    pass(600);
    assertThat(heardBy("watchdog")).isEmpty();

    canTell = true;
    away.add("chat");
    add(Alert.Kind.CLIENT, "web", 0);
    pass(600);
    assertThat(heardBy("watchdog")).hasSize(1);
    away.clear();
    pass(62);
    assertThat(heardBy("watchdog")).isNotEmpty();
  }

  @Test
  void shouldShowAFailingWatchdogWhileItIsTheSender() throws ConfigException {
    start("");
    away.add("watchdog");
    pass(20);
    assertThat(delivery.problems()).isEmpty();
    pass(20);
    assertThat(delivery.problems()).singleElement().asString().contains("alerts.watchdog-url");
    delivery.rest();
    assertThat(delivery.problems()).isEmpty();
  }

  @Test
  void shouldStateTheLengthOfTheOutageAndNotThatOfItsAlert() throws ConfigException {
    start("chat http://ntfy/");
    var alert = Alert.of("k", Alert.Kind.CLIENT, "web", 1, "why", 4_000, 314_000);
    alerts.add(
        new SavedAlert(
            alert, List.of(), 0, 14_000, 0, false, 1_000, 0, false, 0, false, false, false, null));

    pass(10);

    assertThat(heardBy("chat")).singleElement().asString().contains("RESOLVED within 13s");
  }
}
