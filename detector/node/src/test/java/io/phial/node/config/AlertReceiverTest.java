package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.common.Secret;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AlertReceiverTest {
  private static ConfigLoader.Loaded load(String setting, String text) throws ConfigException {
    String variable = Settings.byName(setting).orElseThrow().environmentName();
    return ConfigLoader.load(null, Map.of(variable, text), Map.of());
  }

  private static List<AlertReceiver> receivers(String text) throws ConfigException {
    return load("alerts.receivers", text).config().delivery().receivers();
  }

  @ParameterizedTest
  @CsvSource({
    "https://hooks.slack.com/services/T/B/x, slack, /services/T/B/x",
    "https://ntfy.sh/topic, text, /topic",
    "http://push/topic format=text, text, /topic",
    "http://am:9093, alertmanager, /api/v2/alerts",
    "http://am/api/v2/alerts, alertmanager, /api/v2/alerts",
    "http://am/sub/?x=1 format=alertmanager, alertmanager, /sub/api/v2/alerts",
    "http://am format=alertmanager, alertmanager, /api/v2/alerts"
  })
  void shouldNeedOnlyAUrl(String text, String format, String path) throws ConfigException {
    AlertReceiver receiver = receivers(text).get(0);
    assertThat(List.of(receiver.name(), receiver.format().word())).containsOnly(format);
    assertThat(receiver.url().uri().getPath()).isEqualTo(path);
  }

  @ParameterizedTest
  @CsvSource({
    "https://discord.com/api/webhooks/1/t, discord, /api/v10/webhooks/1/t?wait=true",
    "https://discordapp.com/api/webhooks/1/t/slack?thread_id=2&wait=false, discord,"
        + " /api/v10/webhooks/1/t?wait=true&thread_id=2",
    "https://a.logic.azure.com/workflows/1/triggers/manual/paths/invoke?sig=%2F, teams,"
        + " /workflows/1/triggers/manual/paths/invoke?sig=%2F",
    "https://a.webhook.office.com/webhookb2/1, teams, /webhookb2/1",
    "https://api.telegram.org/bot1:t/sendMessage?chat_id=@a, telegram, /bot1:t/sendMessage?chat_id=@a",
    "https://events.pagerduty.com/integration/s3cret00s3cret00s3cret00s3cret00/enqueue, pagerduty, /v2/enqueue",
    "https://events.eu.pagerduty.com routing-key=s3cret00s3cret00s3cret00s3cret00, pagerduty, /v2/enqueue"
  })
  void shouldKnowTheUrlsOfHostedServices(String text, String format, String target)
      throws ConfigException {
    AlertReceiver receiver = receivers(text).getFirst();
    assertThat(receiver.format().word()).isEqualTo(format);
    assertThat(receiver.url().target()).isEqualTo(target);
    assertThat(load("alerts.receivers", text).toString()).doesNotContain("s3cret");
  }

  @Test
  void shouldReadSeveralReceiversWithTheirOptions() throws ConfigException {
    List<AlertReceiver> all =
        receivers(
            "shop http://a/?tags=x,y prefix=shop/ header=\"Authorization: Bearer a,b\","
                + "http://me:p%40ss@b/, http://c/ user=me password=p@ss,");
    assertThat(all).map(AlertReceiver::name).containsExactly("shop", "slack", "slack-3");
    assertThat(all.get(0).url().uri().getQuery()).isEqualTo("tags=x,y");
    assertThat(all.get(0).prefix()).isEqualTo("shop/");
    assertThat(all.get(0).headers()).isEqualTo(Map.of("authorization", Secret.of("Bearer a,b")));
    assertThat(all.subList(1, 3))
        .map(receiver -> receiver.url().authorization().text())
        .containsOnly("Basic bWU6cEBzcw==");
  }

  @Test
  void shouldReadAFile(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("receivers");
    Files.writeString(file, "# chats\r\nops http://a/\r\n\r\n# pager\nhttp://b:9093\n");
    assertThat(load("alerts.receivers-file", file.toString()).config().delivery().receivers())
        .map(AlertReceiver::name)
        .containsExactly("ops", "alertmanager");
    Files.writeString(file, "http://a/s3cret format=mail");
    assertThatThrownBy(() -> load("alerts.receivers-file", file.toString()))
        .hasMessageContaining(file + ":1: alerts.receivers-file: entry 1: format must be")
        .hasMessageNotContaining("s3cret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"alerts.receivers", "alerts.watchdog-url"})
  void shouldShowNoSecret(String setting) throws ConfigException {
    var loaded = load(setting, "https://u:s3cret@s3cret.example.com/s3cret header=X-Key:s3cret");
    assertThat(loaded.toString()).contains("example.com").doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3cret",
        "ftp://a/s3cret",
        "http://a/s3cret{",
        "http://a/s3cret format=mail",
        "http://a/s3cret prefx=shop/",
        "http://a/ header=s3cret",
        "https://api.telegram.org/bot1:s3cret/sendMessage",
        "https://events.pagerduty.com/v2/enqueue routing-key=s3cret",
        "x http://a/s3cret, x http://b/"
      })
  void shouldRefuseAMistakeWithoutQuotingIt(String text) {
    for (String setting : List.of("alerts.receivers", "alerts.watchdog-url")) {
      assertThatThrownBy(() -> load(setting, text))
          .hasMessageContaining(setting)
          .hasMessageNotContaining("s3cret");
    }
  }
}
