package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.declareJob;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.send;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.cli.CommandLineFixture;
import io.phial.protocol.ClientIds;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the API accepts must reach the disk and a backup, whatever else is there. */
@Timeout(180)
class OddValuesTest {
  private final RecoveryFixture cluster = new RecoveryFixture();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    cluster.stopAll();
  }

  private PhialNode start(String data) throws Exception {
    return cluster.start("n1", Map.of("node.data-dir", directory.resolve(data).toString()));
  }

  @Test
  void shouldKeepTheOddestAndLongestValues() throws Exception {
    PhialNode node = start("d1");
    byte[] noise = new byte[60_000];
    new SplittableRandom(1).nextBytes(noise);
    // NUL, half a surrogate pair, and a character that is cut off.
    List<byte[]> logs = List.of(noise, new byte[60_000], HexFormat.of().parseHex("00eda0bdf09f98"));
    List<String> ids =
        List.of(
            "😀".repeat(ClientIds.LENGTH_MAX / 4),
            "\"\\".repeat(ClientIds.LENGTH_MAX / 2),
            "'); DROP TABLE facts; -- 窓?");
    Map<String, String> pings = new HashMap<>();
    for (String id : ids) {
      String path = URLEncoder.encode(id, UTF_8).replace("+", "%20");
      pings.put(path, declareJob(node, path));
      call(node, "PUT", "/v1/mutes/" + path + "?for=1h&reason=" + path);
      untilVerdict(node, path, "UNKNOWN");
      for (byte[] log : logs) {
        assertThat(send(node, "POST", pings.get(path) + "/255", log).statusCode()).isEqualTo(200);
      }
    }
    String mutes = json(node, "/v1/mutes").path("mutes").toString();
    String file = directory.resolve("phial.backup").toString();
    assertThat(phial(node, "backup", file)).startsWith("0 ");
    assertThat(node.database().problems()).isEmpty();
    cluster.stopAll();

    String restored = directory.resolve("d2").toString();
    assertThat(new CommandLineFixture().run("restore", file, "--node-data-dir", restored)).isZero();
    for (String data : List.of("d1", "d2")) {
      PhialNode next = start(data);
      assertThat(json(next, "/v1/mutes").path("mutes").toString()).isEqualTo(mutes);
      for (Map.Entry<String, String> job : pings.entrySet()) {
        untilVerdict(next, job.getKey(), "DEAD");
        call(next, "GET", job.getValue());
      }
      cluster.stopAll();
    }
  }

  @Test
  void shouldLetNoUnreadableRowBlockAnother() throws Exception {
    PhialNode node = start("d1");
    String before = declareJob(node, "before");
    call(node, "GET", before + "/1");
    List<String> details =
        List.of("", "{", "null", "[]", "{}", "{\"record\":\"AAAA\",\"until\":\"x\",\"copy\":7}");
    for (int i = 0; i < details.size(); i++) {
      for (String kind :
          "expectation secret mute job failure unalerted alerts alert-state alert-told alert-clock webhook later"
              .split(" ", -1)) {
        node.replicatedStore().declare(new Row.Text(kind, "bad" + i, "?", details.get(i)));
      }
      for (String kind : List.of("client", "node", "run", "alert")) {
        ReplicationLane lane =
            List.of("client", "node").contains(kind)
                ? ReplicationLane.VERDICTS
                : ReplicationLane.HISTORY;
        node.replicatedStore().append(lane, new Row.Text(kind, "bad" + i, "?", details.get(i)), 0);
      }
    }
    String after = declareJob(node, "after");
    call(node, "PUT", "/v1/mutes/shop?for=1h&reason=upgrade");
    await(node.replicatedStore().whenSaved());
    cluster.stopAll();

    PhialNode next = start("d1");
    untilVerdict(next, "before", "DEAD");
    call(next, "GET", after + "/1");
    assertThat(json(next, "/v1/mutes").path("mutes").findValuesAsText("id"))
        .containsExactly("shop");
    until(
        "both alerts",
        () -> RecoveryFixture.alerts(next).keySet().containsAll(List.of("before", "after")));
    // A job takes the place of its unreadable rows.
    call(next, "GET", declareJob(next, "bad1"));
    untilVerdict(next, "bad1", "ALIVE");
  }
}
