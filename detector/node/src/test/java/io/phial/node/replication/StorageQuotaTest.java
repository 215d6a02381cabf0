package io.phial.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import org.junit.jupiter.api.Test;

class StorageQuotaTest {
  private static final String GROUP = "{\"min\":\"2\"}";

  private final StorageQuota account = new StorageQuota(16 << 20);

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
    while (account.refusal(id) == null) {
      account.charge(fact, 1);
    }
  }

  @Test
  void shouldLetOneTenantUseNearlyAllButLeaveRoomForTheNext() {
    fill("shop/a", row(StorageQuota.MUTE, "shop/*\n17", Row.REMOVED, "{}"));

    assertThat(account.shareUsed()).isBetween(0.88, 0.9);
    assertThat(account.fullTenant()).isEqualTo("shop");
    assertThat(account.refusal("shop/b")).contains("the tenant shop", "88 %", "16 MiB");
    assertThat(account.refusal("bank/a")).isNull();
    assertThat(account.refusal("shop")).isNull();
  }

  @Test
  void shouldLetAFullTenantReportAFaultAndMute() {
    Row group = row(StorageQuota.EXPECTATION, "shop/web", "", GROUP);
    fill("shop/a", group);

    account.admit(
        row(StorageQuota.EXPECTATION, "shop/web", "", GROUP + "x".repeat(240)).text(), group);
    account.admit(row(StorageQuota.MUTE, "shop/", "", "{}").text(), null);
    Row.Text probe =
        row(StorageQuota.EXPECTATION, "shop/web", "", "{\"url\":\"tcp://a:1\"}").text();
    assertThatThrownBy(() -> account.admit(probe, group))
        .isInstanceOf(StorageQuota.FullException.class);
  }

  @Test
  void shouldAdmitASmallTenantAfterWhatWasAdmittedHasGrown() {
    fill("shop/a", row(JobStore.JOB, "shop/a", "ALIVE", "{}"));
    while (account.shareUsed() < 1.1) {
      account.charge(row("alert-told", "chat client:shop/a", "", "{}"), 1);
    }
    assertThat(account.refusal("bank/a")).isNull();

    for (int i = 0; account.refusal(i + "/a") == null; i++) {
      fill(i + "/a", row(JobStore.JOB, i + "/a", "ALIVE", "{}"));
    }
    assertThat(account.shareUsed()).isBetween(1.4, 1.42);
  }

  @Test
  void shouldNotLetJobsThatHaveGrownBlockOthersOrAnythingUrgent() {
    Row job = row(JobStore.JOB, "shop/a", "DEAD", "{}");
    while (account.shareUsed() < 1.7) {
      account.charge(job, 1);
    }

    assertThat(account.refusal("shop/b")).isNotNull();
    assertThat(account.refusal("bank/a")).isNull();
    account.admit(row(StorageQuota.REVOCATION, "shop", "", "{}").text(), null);
    account.admit(row(StorageQuota.MUTE, "shop/", "", "{}").text(), null);
  }

  @Test
  void shouldChargeAMuteOfATenantToIt() {
    fill("shop/a", row(StorageQuota.MUTE, "shop\n17", "", "{}"));

    assertThat(account.refusal("nightly")).isNull();
  }
}
