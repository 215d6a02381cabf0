package io.phial.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.api.GroupsResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class GroupScanTest implements GroupScan.Source {
  private static final int SLOTS = 7;

  private final GroupScan scan = new GroupScan();
  private final List<Promise<NodeResult<GroupsResponse>>> scans = new ArrayList<>();
  private int clients = 100;

  /** Both scans end at once, so only the number of clients tells them apart. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void shouldReuseACountForLongerTheMoreClientsItCovers() {
    GroupScanTest many = new GroupScanTest();
    many.clients = 1_000_000;
    for (GroupScanTest node : List.of(many, this)) {
      node.scan.get(node, of("a"));
      node.finish(of("a"));
    }

    while (scans.size() == 1) {
      scan.get(this, of("a"));
    }

    many.scan.get(many, of("a"));
    assertThat(many.scans).hasSize(1);
  }

  @Test
  void shouldNotCallACountCompleteThatLacksANewGroup() {
    Future<NodeResult<GroupsResponse>> before = scan.get(this, of("a"));
    Future<NodeResult<GroupsResponse>> meanwhile = scan.get(this, of("a", "b"));
    finish(of("a"));

    assertThat(before.result().slots()).isEqualTo(SLOTS);
    assertThat(meanwhile.result().slots()).isZero();
    assertThat(scan.get(this, of("a", "b")).await().slots()).isZero();

    finish(of("a", "b"));
    assertThat(scan.get(this, of("a", "b")).await().slots()).isEqualTo(SLOTS);
  }

  private static GroupCounts.Query of(String... groups) {
    return new GroupCounts.Query("", List.of("*"), Set.of(groups), true);
  }

  private void finish(GroupCounts.Query query) {
    scans.get(scans.size() - 1).complete(new NodeResult<>(new GroupCounts(query).answer(), SLOTS));
  }

  @Override
  public Future<NodeResult<GroupsResponse>> count(GroupCounts.Query query) {
    scans.add(Promise.promise());
    return scans.get(scans.size() - 1).future();
  }

  @Override
  public int loadedSlots() {
    return SLOTS;
  }

  @Override
  public int size() {
    return clients;
  }
}
