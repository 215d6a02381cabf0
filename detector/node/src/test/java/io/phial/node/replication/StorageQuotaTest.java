package io.phial.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import org.junit.jupiter.api.Test;

class StorageQuotaTest {
  private static final String GROUP = "{\"min\":\"2\"}";

  private final StorageQuota quota = new StorageQuota(16 << 20);

  private static Row row(String kind, String subject, String state, String details) {
    return new Row(
        ReplicationLane.FACTS.stream(1),
        1,
        0,
        0,
        0,
        0,
        "n1",
        new Row.Text(kind, subject, state, details));
  }

  private void fill(String id, Row fact) {
    while (quota.refusal(id) == null) {
      quota.charge(fact, 1);
    }
  }

  @Test
  void shouldLetOneTenantUseNearlyAllButLeaveRoomForTheNext() {
    fill("shop/a", row(StorageQuota.MUTE, "shop/*\n17", Row.REMOVED, "{}"));

    assertThat(quota.shareUsed()).isBetween(0.88, 0.9);
    assertThat(quota.fullTenant()).isEqualTo("shop");
    assertThat(quota.refusal("shop/b")).contains("the tenant shop", "88 %", "16 MiB");
    assertThat(quota.refusal("bank/a")).isNull();
    assertThat(quota.refusal("shop")).isNull();
  }

  @Test
  void shouldLetAFullTenantReportAFaultAndMute() {
    Row group = row(StorageQuota.EXPECTATION, "shop/web", "", GROUP);
    fill("shop/a", group);

    quota.admit(
        row(StorageQuota.EXPECTATION, "shop/web", "", GROUP + "x".repeat(240)).text(), group);
    quota.admit(row(StorageQuota.MUTE, "shop/", "", "{}").text(), null);
    Row.Text probe =
        row(StorageQuota.EXPECTATION, "shop/web", "", "{\"url\":\"tcp://a:1\"}").text();
    assertThatThrownBy(() -> quota.admit(probe, group))
        .isInstanceOf(StorageQuota.FullException.class);
  }

  @Test
  void shouldAdmitASmallTenantAfterWhatWasAdmittedHasGrown() {
    fill("shop/a", row(JobStore.JOB, "shop/a", "ALIVE", "{}"));
    while (quota.shareUsed() < 1.1) {
      quota.charge(row("alert-told", "chat client:shop/a", "", "{}"), 1);
    }
    assertThat(quota.refusal("bank/a")).isNull();

    for (int i = 0; quota.refusal(i + "/a") == null; i++) {
      fill(i + "/a", row(JobStore.JOB, i + "/a", "ALIVE", "{}"));
    }
    assertThat(quota.shareUsed()).isBetween(1.4, 1.42);
  }

  @Test
  void shouldNotLetJobsThatHaveGrownBlockOthersOrAnythingUrgent() {
    Row job = row(JobStore.JOB, "shop/a", "DEAD", "{}");
    while (quota.shareUsed() < 1.7) {
      quota.charge(job, 1);
    }

    assertThat(quota.refusal("shop/b")).isNotNull();
    assertThat(quota.refusal("bank/a")).isNull();
    quota.admit(row(StorageQuota.REVOCATION, "shop", "", "{}").text(), null);
    quota.admit(row(StorageQuota.MUTE, "shop/", "", "{}").text(), null);
  }

  @Test
  void shouldChargeAMuteOfATenantToIt() {
    fill("shop/a", row(StorageQuota.MUTE, "shop\n17", "", "{}"));

    assertThat(quota.refusal("nightly")).isNull();
  }
}
