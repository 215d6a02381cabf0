package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PingViewersTest {
  private static final String BROWSER =
      "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

  @ParameterizedTest
  @ValueSource(
      strings = {
        BROWSER,
        "Slackbot-LinkExpanding 1.0 (+https://api.slack.com/robots)",
        "Slack-ImgProxy (+https://api.slack.com/robots)",
        "Mozilla/5.0 (compatible; Discordbot/2.0; +https://discordapp.com)",
        "Mozilla/5.0 (Windows NT 6.1; WOW64) SkypeUriPreview Preview/0.5",
        "TelegramBot (like TwitterBot)",
        "WhatsApp/2",
        "facebookexternalhit/1.1",
        "Mattermost-Bot/1.1",
        "Synapse (bot; +https://github.com/matrix-org/synapse)",
        "Microsoft Office Word 2014",
      })
  void shouldKnowAViewer(String agent) {
    assertThat(PingViewers.isViewer(Map.of("user-agent", agent)::get)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "curl/8.14.1",
        "Wget/1.21.3",
        "Wget",
        "python-requests/2.32.3",
        "Python-urllib/3.11",
        "Go-http-client/1.1",
        "Java/25",
        "node",
        "borgmatic",
        "ESP32HTTPClient",
        "runitor/v1.4.1 (+https://bdd.fi/x/runitor)",
        "Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.1",
        "Mozilla/5.0 (Linux; Debian GNU/Linux 12; en-US) PowerShell/7.5.0",
        "Mozilla/5.0 (compatible; Google-Apps-Script; beanserver; +https://script.google.com)",
        "Mozilla/4.0 (compatible; Win32; WinHttp.WinHttpRequest.5)",
      })
  void shouldKnowAJob(String agent) {
    assertThat(PingViewers.isViewer(Map.of("user-agent", agent)::get)).isFalse();
  }

  @Test
  void shouldTellAPagesScriptFromItsReader() {
    assertThat(fromBrowser("sec-fetch-dest", "empty")).isFalse();
    assertThat(fromBrowser("origin", "http://kiosk.example")).isFalse();
    assertThat(fromBrowser("sec-fetch-dest", "document")).isTrue();
    assertThat(fromBrowser("sec-fetch-dest", "image")).isTrue();
    assertThat(
            PingViewers.isViewer(Map.of("sec-purpose", "prefetch", "sec-fetch-dest", "empty")::get))
        .isTrue();
  }

  private static boolean fromBrowser(String header, String value) {
    return PingViewers.isViewer(Map.of("user-agent", BROWSER, header, value)::get);
  }
}
