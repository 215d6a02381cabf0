package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.placement.Slots;
import io.phial.membership.wire.FormatLevels;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.config.StartException;
import io.phial.node.database.Disks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades real nodes whose versions read different format levels. */
@Timeout(240)
class FormatLevelsTest {
  private static final FormatLevels THIS = new FormatLevels(1, 1);
  private static final FormatLevels NEXT = new FormatLevels(1, 2);

  @TempDir Path directory;
  private final int firstPort = NodeFixture.freePorts(4);
  private final String cluster = "t" + UUID.randomUUID();
  private final List<PhialNode> running = new ArrayList<>();

  @AfterEach
  void stopAll() throws Exception {
    for (PhialNode node : List.copyOf(running)) {
      stop(node);
    }
  }

  @Test
  void shouldRiseOnlyOnRequestAndThenKeepOutAVersionThatCannotReadIt() throws Exception {
    PhialNode first = start(1, NEXT, "hazelcast");
    PhialNode second = start(2, THIS, "hazelcast");
    assertThat(run(first)).containsSubsequence("format level 1", "n1", "1", "2", "n2", "1", "1");
    assertThat(run(first, "--raise=2"))
        .contains("these nodes cannot read format level 2: n2 (level 1)");

    stop(second);
    PhialNode upgraded = start(2, NEXT, "hazelcast");
    until(
        "the view has the upgraded node",
        () ->
            run(upgraded, "--raise=3")
                .strip()
                .endsWith("3: n1 (levels 1 to 2), n2 (levels 1 to 2)"));
    assertThat(level(first)).isOne();
    assertThat(run(upgraded, "--raise=2")).isEqualTo("format level 2\n");
    until("both have level 2", () -> level(first) == 2 && level(upgraded) == 2);
    assertThat(run(first, "--raise=1")).contains("the format level cannot fall from 2 to 1");

    stop(upgraded);
    Files.delete(directory.resolve("n2/phial.db"));
    assertThatThrownBy(() -> start(2, THIS, "hazelcast"))
        .hasCauseInstanceOf(StartException.class)
        .hasMessageContaining(
            "the cluster has format level 2, but this version reads only level 1");
    until(
        "n1 has all slots",
        () -> json(first, "/v1/nodes").at("/nodes/0/slots").asInt() == Slots.COUNT);

    // The cluster restarts, beginning with the node that does not know the level.
    stopAll();
    PhialNode founder = start(2, NEXT, "hazelcast");
    assertThat(level(founder)).isOne();
    start(1, NEXT, "hazelcast");
    until("the level is back", () -> level(founder) == 2);
  }

  @Test
  void shouldSaveTheLevelAtOnceAndRefuseADirectoryThatItCannotRead() throws Exception {
    PhialNode first = start(1, NEXT, "embedded");
    run(first, "--raise=2");
    until(
        "level 2 is saved",
        () -> Disks.ask(first.database(), "SELECT format_level FROM self").equals("2"));
    stopAll();
    byte[] before = Files.readAllBytes(directory.resolve("n1/phial.db"));

    assertThatThrownBy(() -> start(1, THIS, "embedded"))
        .hasMessageContaining("node.data-dir has format level 2");
    stopAll();
    assertThat(directory.resolve("n1/phial.db")).hasBinaryContent(before);
    assertThat(level(start(1, new FormatLevels(1, 3), "embedded"))).isEqualTo(2);
  }

  private PhialNode start(int number, FormatLevels formats, String store) throws Exception {
    Map<String, String> options = new HashMap<>();
    options.put("cluster.view", store);
    options.put("cluster.name", cluster);
    options.put("node.data-dir", directory.resolve("n" + number).toString());
    options.put("gossip.port", Integer.toString(firstPort + 2 * number - 2));
    options.put("hazelcast.port", Integer.toString(firstPort + 2 * number - 1));
    if (!running.isEmpty()) {
      options.put("join", running.get(0).info().gossip().toString());
    }
    PhialNode node = new PhialNode(NodeFixture.config("n" + number, options), "test", formats);
    running.add(node);
    await(node.start());
    return node;
  }

  private void stop(PhialNode node) throws Exception {
    running.remove(node);
    await(node.stop());
  }

  private static int level(PhialNode node) throws Exception {
    return json(node, "/v1/nodes").at("/formatLevel").asInt();
  }

  /** Runs {@code phial format-level} and returns all that it printed. */
  private static String run(PhialNode node, String... flags) {
    CommandLineFixture cli = new CommandLineFixture();
    cli.run(
        Stream.concat(Stream.of("format-level", "--node=" + node.info().http()), Stream.of(flags))
            .toArray(String[]::new));
    return cli.output() + cli.errors();
  }
}
