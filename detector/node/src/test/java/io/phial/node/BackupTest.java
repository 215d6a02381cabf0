package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.alerts;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.declareJob;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.status;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static io.phial.node.RecoveryFixture.untilWhole;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.database.Disks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(240)
class BackupTest {
  private static final String BACKUP = "/v1/admin/backup";

  private final RecoveryFixture old = new RecoveryFixture();
  private final RecoveryFixture fresh = new RecoveryFixture();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    old.stopAll();
    fresh.stopAll();
  }

  private PhialNode single(RecoveryFixture cluster, String data) throws Exception {
    return cluster.start("n1", Map.of("node.data-dir", directory.resolve(data).toString()));
  }

  private Path backUp(PhialNode node) {
    Path file = directory.resolve("phial.backup");
    assertThat(phial(node, "backup", file.toString()))
        .matches("(?s)0 saved \\d+ rows of node .*Keep it private.*ping URLs: [1-9].*");
    return file;
  }

  private String restore(Path file, String data) {
    var line = new CommandLineFixture();
    String target = directory.resolve(data).toString();
    return line.run("restore", file.toString(), "--node-data-dir", target)
        + (" " + line.output() + line.errors());
  }

  /** Returns the rows of the history that some nodes have written, as one text. */
  private static String history(PhialNode node, String writers) throws Exception {
    await(node.replicatedStore().whenSaved());
    return Disks.ask(
        node.database(),
        "SELECT group_concat(concat_ws(' ', happened_at, kind, subject, state, details, author),"
            + " char(10) ORDER BY stream, number) FROM history WHERE node GLOB '"
            + (writers + "'"));
  }

  @Test
  void shouldKeepPingUrlsAlertsAndHistoryInANewCluster() throws Exception {
    PhialNode first = old.start(1, directory.resolve("d1"));
    PhialNode second = old.start(2, directory.resolve("d2"));
    untilWhole(first, "n1", "n2");
    String revoked = declareJob(first, "nightly");
    String nightly = declareJob(first, "nightly");
    String report = declareJob(first, "report");
    call(first, "GET", report);
    call(first, "GET", nightly + "/3");
    call(first, "PUT", "/v1/clients/db/beat?interval=100ms");
    call(first, "PUT", "/v1/mutes/shop?for=1h&reason=upgrade");
    until("both alerts", () -> alerts(second).keySet().equals(Set.of("nightly", "db")));
    until("both alerts' history", () -> history(second, "n?").matches("(?s)(.* alert .*){2}"));
    Map<String, Long> opened = alerts(second);
    List<String> before = history(second, "n?").lines().toList();
    assertThat(before).anyMatch(row -> row.contains("run nightly failed"));
    Path file = backUp(second);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    old.stopAll();

    assertThat(restore(file, "d3")).startsWith("0 restored the backup of node n2 from 20");
    assertThat(directory.resolve("d3").toFile().list()).containsExactly("phial.db");
    PhialNode third = fresh.start(3, directory.resolve("d3"));
    untilWhole(third, "n3");
    PhialNode fourth = fresh.start(4, directory.resolve("d4"));
    untilWhole(fourth, "n3", "n4");

    untilVerdict(fourth, "nightly", "DEAD");
    untilVerdict(fourth, "report", "ALIVE");
    assertThat(call(fourth, "GET", "/v1/mutes")).contains("upgrade");
    until("the old history", () -> history(fourth, "n[12]").lines().toList().containsAll(before));
    assertThat(status(fourth, "GET", revoked)).isEqualTo(404);
    // A new alert takes longer to open than an old one would take to close.
    call(fourth, "GET", report + "/1");
    until("a new alert", () -> alerts(fourth).containsKey("report"));
    Map<String, Long> open = alerts(fourth);
    assertThat(open).containsOnlyKeys("nightly", "db", "report");
    opened.forEach((subject, at) -> assertThat(open.get(subject)).isCloseTo(at, within(1_000L)));
    call(fourth, "GET", nightly);
    until("the old alert to close", () -> !alerts(fourth).containsKey("nightly"));
  }

  @Test
  void shouldRestoreABackupOfAnyAge() throws Exception {
    PhialNode node = single(old, "d1");
    String nightly = declareJob(node, "nightly");
    call(node, "GET", nightly + "/3");
    String text = unzip(backUp(node));
    old.stopAll();
    String ofLongAgo = text.replaceAll("\"(takenAt|atMillis)\":\\d+", "\"$1\":1000000000000");

    assertThat(restore(write(zip(ofLongAgo)), "d2")).contains("from 2001-09-09");
    assertThat(Disks.ask(directory.resolve("d2"), "SELECT seen_at FROM process"))
        .as("the time since the backup counts as down")
        .isEqualTo("1000000000000");
    PhialNode restored = single(fresh, "d2");
    untilVerdict(restored, "nightly", "DEAD");
    call(restored, "GET", nightly);
    untilVerdict(restored, "nightly", "ALIVE");
    assertThat(history(restored, "n1")).contains("1000000000000 run nightly failed");
  }

  @Test
  void shouldRefuseABadFileOrAUsedDirectoryAndChangeNothing() throws Exception {
    PhialNode node = single(old, "d1");
    declareJob(node, "nightly");
    Path file = backUp(node);
    byte[] whole = Files.readAllBytes(file);
    String text = unzip(file);
    byte[] wrongChecksum = whole.clone();
    wrongChecksum[whole.length - 5] ^= 1;

    assertThat(restore(file, "d1")).startsWith("1 ").contains("already has a node's data");
    for (byte[] damaged :
        List.of(
            Arrays.copyOf(whole, whole.length - 1),
            Arrays.copyOf(whole, whole.length / 2),
            wrongChecksum,
            zip(text.replaceFirst("\\{\"totalRows.*\n", "")),
            zip(text.replaceFirst("\\{\"row\".*\n", "")),
            zip(text.replaceFirst("\"subject\"", "\"other\"")),
            zip(text + text))) {
      assertThat(restore(write(damaged), "d2")).startsWith("1 ").contains("damaged");
    }
    for (byte[] other : List.of(new byte[0], text.getBytes(UTF_8), zip("{}"), zip("null"))) {
      assertThat(restore(write(other), "d2")).startsWith("1 this is not a backup");
    }
    assertThat(restore(write(zip(text.replace("\"version\":2", "\"version\":3"))), "d2"))
        .startsWith("1 a later version");
    assertThat(directory.resolve("d2")).isEmptyDirectory();
    assertThat(restore(file, "d2")).startsWith("0 ");
  }

  @Test
  void shouldKeepTheLastBackupWhenTheNextBreaksOff() throws Exception {
    PhialNode node = single(old, "d1");
    declareJob(node, "nightly");
    Path file = backUp(node);
    byte[] last = Files.readAllBytes(file);
    await(node.replicatedStore().whenSaved());
    CountDownLatch end = Disks.hang(node.database());
    try {
      assertThat(phial(node, "backup", file.toString())).contains("cannot read its disk");
    } finally {
      end.countDown();
    }
    // The verdicts can still be read, but no page of the history.
    Disks.ask(node.database(), "ALTER TABLE history RENAME COLUMN number TO unreadable");

    assertThat(phial(node, "backup", file.toString())).startsWith("1 the backup broke off");
    assertThat(file).hasBinaryContent(last);
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("d1", "phial.backup");
  }

  @Test
  void shouldWaitForSlowReadersAndLimitTheirNumber() throws Exception {
    PhialNode node = single(old, "d1");
    SplittableRandom random = new SplittableRandom(1);
    byte[] noise = new byte[4_000];
    // Far more than the buffers of a socket take.
    for (int i = 1; i <= 5_000; i++) {
      random.nextBytes(noise);
      String details = "{\"log\":\"" + HexFormat.of().formatHex(noise) + "\"}";
      node.replicatedStore()
          .append(ReplicationLane.HISTORY, new Row.Text("note", "s" + i, "", details), 0);
      if (i % 500 == 0) {
        await(node.replicatedStore().whenSaved());
      }
    }
    try (Socket one = startToRead(node);
        Socket other = startToRead(node)) {
      assertThat(status(node, "GET", BACKUP)).isEqualTo(503);
      other.shutdownOutput();
      Path file = directory.resolve("phial.backup");
      until("a free place", () -> phial(node, "backup", file.toString()).startsWith("0 "));
      assertThat(restore(file, "d2")).startsWith("0 ");
      String count = "SELECT count(*) FROM history WHERE kind = 'note'";
      assertThat(Disks.ask(directory.resolve("d2"), count)).isEqualTo("5000");

      // The slow reader's rows were not read ahead, so it does not get those that go now.
      Disks.ask(node.database(), "DELETE FROM history");
      assertThat(one.getInputStream().transferTo(OutputStream.nullOutputStream()))
          .isLessThan(Files.size(file) / 2);
    }
  }

  private static Socket startToRead(PhialNode node) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(4_096);
    socket.connect(new InetSocketAddress(node.info().http().host(), node.info().http().port()));
    String request =
        "GET "
            + BACKUP
            + " HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\nauthorization: "
            + NodeFixture.asOwnUser(node)
            + "\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(UTF_8));
    assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8)).endsWith("200");
    return socket;
  }

  private Path write(byte[] bytes) throws IOException {
    return Files.write(directory.resolve("changed.backup"), bytes);
  }

  private static String unzip(Path file) throws IOException {
    try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static byte[] zip(String text) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(text.getBytes(UTF_8));
    }
    return bytes.toByteArray();
  }
}
