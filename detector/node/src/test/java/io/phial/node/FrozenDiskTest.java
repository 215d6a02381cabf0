package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.Expectation;
import io.phial.node.database.Disks;
import io.phial.testkit.Frozen;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schema of the database, and the facts that nodes keep in it and send to each other. */
class FrozenDiskTest {
  private static final Frozen FROZEN = Frozen.read("facts-0.2.0.txt");

  private static final Frozen NEWER = Frozen.read("facts-0.4.0.txt");

  /** These, with the database of FrozenNodeTest, have every option of an expectation. */
  private static final Map<String, String> EXPECTATIONS =
      Map.of(
          "job",
          "job?interval=6h&post-only=true&description=d&runbook=https://w.example/",
          "chosen",
          "chosen?interval=6h&grace=3h",
          "probe",
          "probe?url=https://127.0.0.1:1/&interval=1h&timeout=2s&status=204&text=ok"
              + "&warn-before=7d&proxy=true",
          "workload",
          "workload?min=3&managed-by=c&live=2&fault=f&failing=1&replace-within=5m" + "&cursor=a1");

  @TempDir private Path data;

  /** A database that has run a migration never runs it again, so an edit would not reach it. */
  @Test
  void shouldKeepTheReleasedMigration() throws Exception {
    Files.copy(
        Path.of("src/test/resources/frozen/node-0.2.0/data/phial.db"), data.resolve("phial.db"));
    String released =
        Disks.ask(data, "SELECT group_concat(sql || ';', '' ORDER BY rowid) FROM sqlite_schema");
    String migration = Files.readString(Path.of("src/main/resources/io/phial/node/database/1.sql"));

    assertThat(withoutComments(migration)).isEqualToIgnoringWhitespace(withoutComments(released));
  }

  private static String withoutComments(String sql) {
    return sql.replaceAll("--.*", "");
  }

  @Test
  void shouldReadAJobThatWasStoredWithItsDefaultGrace() {
    Map<String, String> stored = new TreeMap<>();
    new JsonObject(FROZEN.examples().get("job"))
        .forEach(field -> stored.put(field.getKey(), field.getValue().toString()));

    Expectation job = Expectation.ofStored("job", stored);

    assertThat(job.effectiveOptions()).isEqualTo(stored);
    assertThat(job.defaulted()).containsExactly("grace");
  }

  @Test
  void shouldKeepEveryOptionOfAnExpectation() throws Exception {
    PhialNode node =
        new PhialNode(NodeFixture.config("n1", Map.of("node.data-dir", data.toString())), "test");
    try {
      await(node.start());
      until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
      HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
      for (String change : EXPECTATIONS.values()) {
        HttpRequest request =
            HttpRequest.newBuilder(
                    URI.create("http://" + node.info().http() + "/v1/expectations/" + change))
                .PUT(HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as("%s: %s", change, answer.body()).isEqualTo(200);
      }
    } finally {
      await(node.stop());
    }

    for (String subject : EXPECTATIONS.keySet()) {
      String sql =
          "SELECT details FROM facts WHERE kind = 'expectation' AND subject = '" + subject + "'";
      Map<String, Object> details = new TreeMap<>(new JsonObject(Disks.ask(data, sql)).getMap());
      (NEWER.examples().containsKey(subject) ? NEWER : FROZEN)
          .check(subject, new JsonObject(details).encode());
    }
  }
}
