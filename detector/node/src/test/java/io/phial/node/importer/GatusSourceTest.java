package io.phial.node.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GatusSourceTest {
  static final String CONFIGURATION =
      """
      alerting:
        slack:
          webhook-url: https://chat.test/hunter2
          default-alert: {failure-threshold: 5}
      maintenance: {start: 23:30, duration: 1h, timezone: Asia/Tokyo, every: [Monday, Friday]}
      usual: &usual
        group: Shop
        interval: 30s
        conditions: ["[STATUS] == 200", "[RESPONSE_TIME] < 800", "[BODY] == pat(*Add to basket*)"]
      endpoints:
        - <<: *usual
          name: Café front
          url: https://ada:hunter2%21@shop.test/?page=1#top
          headers: {X-Key: ${KEY}, X-Price: $$5}
          extra-labels: {team: web, zone: a}
          alerts: [{type: slack}, {type: mail, failure-threshold: 1, enabled: false}]
          maintenance-windows: [{start: "04:00", duration: 15m}]
      external-endpoints:
        - {name: export, token: hunter2, heartbeat: {interval: 6h}}
        - {name: silent, token: hunter2}
      """;

  private static Imported endpoint(String options) throws Exception {
    return Imported.gatus("endpoints:\n  - {name: a, " + options + "}\n");
  }

  @Test
  void shouldCarryAWholeConfigurationOver() throws Exception {
    Imported all = Imported.gatus(CONFIGURATION);

    assertThat(all.entries().get("endpoints/shop/cafe-front"))
        .isEqualTo(
            Map.of(
                "id", "endpoints/shop/cafe-front",
                "url", "https://shop.test/?page=1",
                "interval", "30s",
                "timeout", "800ms",
                "failures", "5",
                "status", "200",
                "text", "Add to basket",
                "secret-file", "private/secrets/endpoints_shop_cafe-front",
                "description", "Shop/Café front",
                "labels", "team=web"));
    assertThat(all.entries().get("endpoints/export"))
        .containsEntry("interval", "6h")
        .containsKey("secret-file");
    assertThat(all.file("secrets/endpoints_shop_cafe-front").text())
        .isEqualTo("user=ada:hunter2!\nX-Key: ${KEY}\nX-Price: $5\n");
    assertThat(all.mutes())
        .extracting(
            it -> String.join(" | ", it.get("id"), it.get("cron"), it.get("tz"), it.get("for")))
        .containsExactly(
            "endpoints/ | 30 23 * * mon,fri | Asia/Tokyo | 1h",
            "endpoints/shop/cafe-front | 0 4 * * * | UTC | 15m");
    assertThat(all.remarks())
        .contains("variable KEY", "label zone is dropped", "gatus.yaml:20: silent: not imported");
    assertThat(all.remarks() + all.result().declarations()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      textBlock =
          """
          [STATUS] < 400                    | status      | -    | -
          [STATUS] == pat(2*)               | status      | -    | -
          401 == [STATUS]                   | status      | 401  | -
          [STATUS] == any(200, 429)         | status      | 200  | note
          [STATUS] < 500                    | status      | -    | note
          [STATUS] != 204                   | status      | 200  | note
          2s > [RESPONSE_TIME]              | timeout     | 2s   | note
          [RESPONSE_TIME] > 5               | timeout     | 10s  | weaker
          [CERTIFICATE_EXPIRATION] > 48h    | warn-before | 2d   | weaker
          [BODY].status == UP               | text        | UP   | weaker
          [BODY] == OK                      | text        | OK   | weaker
          [BODY] == pat(*a*longer*)         | text        | longer | weaker
          [BODY] != pat(*error*)            | text        | -    | weaker
          [BODY] == pat(*$WORD*)            | text        | -    | weaker
          len([BODY].items) > 0             | text        | -    | weaker
          [DOMAIN_EXPIRATION] > 720h        | text        | -    | weaker
          """)
  void shouldCheckAConditionOrSayThatItDoesNot(
      String condition, String option, String value, String remark) throws Exception {
    Imported all = endpoint("url: 'https://a.test', conditions: ['" + condition + "']");

    assertThat(all.only().get(option)).isEqualTo(value);
    assertThat(all.remarks()).matches(remark == null ? "" : "(?s).*: " + remark + ": .*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          url: icmp://a.test                                   | icmp
          url: 192.0.2.1, dns: {query-name: a.test}            | DNS
          url: https://a.test, method: POST                    | POST
          url: https://a.test, enabled: False                  | disabled
          url: https://${HOST}/                                | variable HOST
          url: https://${HOST:-a.test}/                        | variable HOST
          url: "https://a.test/?api_key=hunter2"               | secret
          url: https://a.test, client: {oauth2: {a: hunter2}}  | oauth2
          url: https://a.test, headers: {A: "hunter2\\nB: c"}  | one line
          url: https://a.test, interval: soon                  | interval must be
          url: https://a.test, conditions: hunter2             | conditions must be a list
          url: tcp://a.test:1, conditions: ["[CONNECTED] == false"] | down
          """)
  void shouldListAnEndpointThatItCannotImport(String options, String cause) throws Exception {
    Imported all = endpoint(options);

    assertThat(all.entries()).isEmpty();
    assertThat(all.remarks())
        .startsWith("gatus.yaml:2: a: not imported")
        .contains(cause)
        .doesNotContain("hunter2");
  }

  @Test
  void shouldSayThatAPortOrARedirectIsAWeakerCheck() throws Exception {
    assertThat(endpoint("url: ssh://a.test").only()).containsEntry("url", "tcp://a.test:22");
    assertThat(endpoint("url: ssh://a.test").remarks()).contains("weaker");
    assertThat(endpoint("url: http://a.test, client: {ignore-redirect: true}").remarks())
        .contains("weaker");
  }

  @Test
  void shouldNotLetTheWindowOfAnEndpointMuteAGroupOfItsName() throws Exception {
    Imported all =
        Imported.gatus(
            """
            endpoints:
              - {name: shop, url: "tcp://a.test:1", maintenance-windows: [{start: "01:00", duration: 1h}]}
              - {name: db, group: shop, url: "tcp://a.test:2"}
            """);

    assertThat(all.entries()).containsKey("endpoints/shop/db");
    assertThat(all.mutes().getFirst().get("id")).startsWith("endpoints/shop-");
  }

  @Test
  void shouldRefuseAnotherKindOfFile() {
    assertThatThrownBy(() -> Imported.gatus("services: {}"))
        .hasMessage("gatus.yaml must have a list of endpoints");
    assertThatThrownBy(() -> Imported.gatus("a: b\nendpoints: ["))
        .hasMessageContaining("gatus.yaml:2: this is not YAML");
  }
}
