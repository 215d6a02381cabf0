package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.alerts;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.declareJob;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.phialWith;
import static io.phial.node.RecoveryFixture.send;
import static io.phial.node.RecoveryFixture.status;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static io.phial.node.RecoveryFixture.untilWhole;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.replication.Row;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.cli.Main;
import io.phial.node.database.Disks;
import io.phial.node.replication.QuorumMembers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class GoneNodesTest {
  private static final String CHANGE = "/v1/expectations/shop?min=1";

  private final RecoveryFixture cluster = new RecoveryFixture();
  private final List<Program> processes = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    processes.forEach(Program::close);
    cluster.stopAll();
  }

  private PhialNode start(int number) throws Exception {
    return cluster.start(number, directory.resolve("d" + number));
  }

  /** Only a node in a process of its own can fall silent. */
  private Program spawn(int number) throws Exception {
    List<String> command = new ArrayList<>(List.of("env"));
    command.add("PHIAL_GOSSIP_KEYS=7:AAECAwQFBgcICQoLDA0ODw==," + NodeFixture.CLUSTER);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    command.addAll(List.of("node", "--id", "n" + number));
    Map<String, String> settings = cluster.settings(number, directory.resolve("d" + number));
    settings.putAll(Map.of("tcp.port", "0", "udp.port", "0", "http.port", "0"));
    settings.forEach((name, value) -> command.addAll(List.of("--set", name + "=" + value)));
    Program process = Program.start(command);
    processes.add(process);
    until("n" + number + " to start", () -> process.output().contains("node ready"));
    return process;
  }

  /** Returns a copy of a node's directory, as a power cut would leave it. */
  private Path afterPowerCut(PhialNode node, Path data) throws Exception {
    await(node.replicatedStore().whenSaved());
    return Disks.crashCopy(node.database(), data, Files.createTempDirectory(directory, "cut"));
  }

  /** The majority must be there at once. A node that has stalled may still ask for a repeat. */
  private static void assertTakes(PhialNode node, String method, String path) throws Exception {
    assertThat(node.replicatedStore().hasMajority()).as("majority").isTrue();
    call(node, method, path);
  }

  @Test
  void shouldWorkAsAWholeClusterOnceTwoOfThreeAreDeclaredGone() throws Exception {
    PhialNode survivor = start(1);
    Program second = spawn(2);
    Program third = spawn(3);
    untilWhole(survivor, "n1", "n2", "n3");
    String nightly = declareJob(survivor, "nightly");
    // A busy node may say "try again" first.
    until("the refusal", () -> phial(survivor, "forget", "n2").matches("(?s)1 .*n2 is ALIVE.*"));
    second.signal("STOP");
    third.signal("STOP");
    // A node that hears nobody first doubts itself, for longer than one wait allows.
    while (survivor.replicatedStore().hasMajority()) {
      await(survivor.replicatedStore().loop().timer(100));
    }
    second.close();
    third.close();
    assertThat(send(survivor, "PUT", CHANGE, new byte[0]).body())
        .contains("503", "n2 or n3", "phial forget NODE");
    assertThat(phial(survivor, "forget", "n1")).as("a node is not gone to itself").startsWith("1 ");

    assertThat(phial(survivor, "forget", "n2")).startsWith("0 node n2 is forgotten");
    assertThat(status(survivor, "PUT", CHANGE)).as("one of two").isEqualTo(503);
    assertThat(phial(survivor, "forget", "n3")).startsWith("0 node n3 is forgotten");
    untilWhole(survivor, "n1");
    call(survivor, "DELETE", "/v1/expectations/shop");
    call(survivor, "GET", nightly + "/1");
    // An alert about a DEAD node would open no later than this one.
    until("the job's alert", () -> alerts(survivor).containsKey("nightly"));
    assertThat(alerts(survivor)).doesNotContainKeys("n2", "n3");

    PhialNode replacement = start(4);
    untilWhole(replacement, "n1", "n4");
    untilVerdict(replacement, "nightly", "DEAD");
    assertTakes(replacement, "PUT", CHANGE);
  }

  @Test
  void shouldCloseTheAlertAboutOneLostNode() throws Exception {
    PhialNode first = start(1);
    PhialNode second = start(2);
    Program third = spawn(3);
    untilWhole(first, "n1", "n2", "n3");
    third.close();
    until("its alert", () -> alerts(second).containsKey("n3"));

    assertThat(RecoveryFixture.status(second, "DELETE", "/v1/expectations/n3")).isEqualTo(401);
    assertThat(phial(second, "forget", "n3")).startsWith("0 node n3 is forgotten");
    until("its alert to close", () -> !alerts(first).containsKey("n3"));
    untilWhole(first, "n1", "n2");
  }

  @Test
  void shouldTakeTheRunsOfANodeThatReturnsAfterAll() throws Exception {
    PhialNode first = start(1);
    PhialNode second = start(2);
    untilWhole(first, "n1", "n2");
    untilWhole(second, "n1", "n2");
    String nightly = declareJob(first, "nightly");
    String retired = declareJob(first, "retired");
    Path firstDisk = afterPowerCut(first, directory.resolve("d1"));
    call(second, "GET", nightly + "/7");
    Path secondDisk = afterPowerCut(second, directory.resolve("d2"));
    cluster.stopAll();

    PhialNode survivor = cluster.start(1, firstDisk);
    assertThat(status(survivor, "PUT", CHANGE)).isEqualTo(503);
    assertThat(phial(survivor, "forget", "n2")).startsWith("0 node n2 is forgotten");
    untilWhole(survivor, "n1");
    call(survivor, "DELETE", "/v1/expectations/retired");
    String runs = "SELECT count(*) FROM history WHERE kind = 'run' AND state = 'failed'";
    assertThat(Disks.ask(survivor.database(), runs)).isEqualTo("0");

    PhialNode returned = cluster.start(2, secondDisk);
    untilWhole(survivor, "n1", "n2");
    untilWhole(returned, "n1", "n2");
    untilVerdict(survivor, "nightly", "DEAD");
    until("its run", () -> Disks.ask(survivor.database(), runs).equals("1"));
    assertThat(status(returned, "GET", retired)).isEqualTo(404);
  }

  @Test
  void shouldLetOnlyAnAdministratorDeclareANodeGoneOrTakeABackup() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Map<String, String> settings = cluster.settings(1, directory.resolve("d1"));
    settings.put(
        "auth.jwks", Files.writeString(directory.resolve("jwks"), issuer.jwks()).toString());
    PhialNode node = cluster.start("n1", settings);
    List<String> all = List.of("*");
    long expiry = System.currentTimeMillis() + 3_600_000;
    String operator = issuer.issue(new Rights("bob", all, all, all, false, expiry));
    String admin = issuer.issue(new Rights("ann", List.of(), List.of(), true, expiry));
    String file = directory.resolve("phial.backup").toString();
    node.replicatedStore().declare(new Row.Text(QuorumMembers.KIND, "n2", "", "{}"));

    assertThat(phialWith(operator, node, "forget", "n2")).startsWith("1 ");
    assertThat(phialWith(operator, node, "backup", file)).startsWith("1 ").contains("admin right");
    assertThat(node.replicatedStore().nodes().ids()).contains("n2");
    assertThat(phialWith(admin, node, "backup", file)).startsWith("0 ").contains("may lack");
    assertThat(phialWith(admin, node, "forget", "n2")).startsWith("0 node n2 is forgotten");
    assertThat(node.replicatedStore().nodes().whoDeclaredGone("n2"))
        .matches("ann .token \\w{16}. at .*");
    assertThat(phialWith(admin, node, "forget", "nightly")).contains("needs the expect right");
  }

  @Test
  void shouldKeepAMajorityWhenThreeNodesAreScaledToOne() throws Exception {
    PhialNode first = start(1);
    PhialNode second = start(2);
    PhialNode third = start(3);
    untilWhole(first, "n1", "n2", "n3");
    call(third, "GET", declareJob(third, "nightly") + "/1");

    cluster.stop(second, third);
    untilWhole(first, "n1");
    assertTakes(first, "PUT", CHANGE);
    cluster.stop(first);
    PhialNode restarted = start(1);
    untilWhole(restarted, "n1");
    untilVerdict(restarted, "nightly", "DEAD");
    assertTakes(restarted, "DELETE", "/v1/expectations/shop");
  }
}
