package io.phial.node.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthchecksSourceTest {
  private static final String UUID = "0a1b2c3d-1111-4222-8333-444455556666";
  static final String CHECKS =
      """
      {"checks": [
        {"name": "Nightly dump", "slug": "dump", "tags": "prod  db", "grace": 7200, "timeout": 86400,
         "desc": "Pings\\n0a1b2c3d-1111-4222-8333-444455556666", "methods": "POST", "status": "up",
         "uuid": "0a1b2c3d-1111-4222-8333-444455556666", "filter_http_body": true},
        {"name": "Old", "status": "paused", "grace": 60, "schedule": "0 3 * * *", "tz": "UTC"}
      ]}
      """;

  @Test
  void shouldKeepTheUuidAsASecret() throws Exception {
    Imported all = Imported.healthchecks(CHECKS);

    assertThat(all.only())
        .isEqualTo(
            Map.of(
                "id", "jobs/dump",
                "interval", "1d",
                "grace", "2h",
                "max-run", "2h",
                "post-only", "true",
                "secret-file", "private/secrets/jobs_dump",
                "description", "Pings ******",
                "labels", "tags=prod db"));
    assertThat(all.file("secrets/jobs_dump").text()).isEqualTo(UUID + "\n");
    assertThat(all.remarks())
        .contains("Old: not imported: it is paused", "Nightly dump: weaker")
        .doesNotContain(UUID);
  }

  @ParameterizedTest
  @CsvSource({
    "15  5 * * 1-5, cron, 15 5 * * 1-5",
    "Mon 12:00\\r\\n\\r\\nSat 06:00, on-calendar, Mon 12:00; Sat 06:00",
    "5 3 L * *, on-calendar, *-*~01 03:05",
    "0 3 * * 5L, on-calendar, Fri *-*~07/1 03:00",
    "0 3 * * 2#2, on-calendar, Tue *-*-8..14 03:00"
  })
  void shouldTellTheKindsOfScheduleApart(String schedule, String option, String value)
      throws Exception {
    Imported all =
        Imported.healthchecks(
            "[{\"grace\": 60, \"tz\": \"Asia/Tokyo\", \"schedule\": \"" + schedule + "\"}]");

    assertThat(all.only()).containsEntry(option, value).containsEntry("tz", "Asia/Tokyo");
    assertThat(all.remarks()).contains("a read-only API key hides the UUID");
  }

  @Test
  void shouldImportACheckOnce() throws Exception {
    String check =
        "{\"grace\": 60.0, \"timeout\": 60, \"ping_url\": \"https://ping.test/" + UUID + "\"}";
    Imported all = Imported.healthchecks("[" + check + "," + check + "]");

    assertThat(all.entries()).hasSize(1);
    assertThat(all.remarks()).contains("check 2: not imported: it has the same ping URL");
  }

  @Test
  void shouldRefuseWhatIsNoListOfChecks() {
    assertThatThrownBy(() -> Imported.healthchecks("{\"error\": \"wrong api key\"}"))
        .hasMessageContaining("check the API key");
    assertThatThrownBy(() -> Imported.healthchecks("{\n\"uuid\": a" + UUID))
        .hasMessage("checks.json:2: this is not JSON");
  }
}
