package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the CronJob example, with its expectation and a receiver in the chart's values. */
@OnKubernetes
class CronJobIT {
  private static final String ID = "shop/backup";
  private static final String VALUES =
      """
      replicas: 1
      expectations:
        - id: shop/backup
          cron: "* * * * *"
          grace: 40s
          maxRun: 5m
          pingSecret: {name: phial-pings, key: backup}
        - {id: store/web, min: 2}
      alerts:
        receivers: ["chat http://chat.shop.svc.cluster.local:8080/cgi-bin/post format=text"]
      """;
  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    String secret = "--from-file=backup=" + cluster.file(UUID.randomUUID().toString());
    for (String namespace : List.of("phial", "shop")) {
      cluster.kubectl("create secret generic phial-pings -n " + namespace, secret);
    }
    cluster.startChat();
    cluster.install(VALUES);
  }

  @Test
  void shouldReportAFailureASuccessAndAMissedRun() throws Exception {
    schedule("echo disk full; exit 3");
    cluster.kubectl("-n shop create job by-hand --from cronjob/backup");
    await("the failure", () -> state().matches("(?s)DEAD .*exit code 3.*disk full.*"));
    cluster.kubectl("-n shop wait --for condition=failed --timeout 4m job/by-hand");
    await("the job's alert", () -> cluster.chat().contains(ID));

    schedule("echo all saved");
    await("a scheduled success", () -> state().matches("(?s)ALIVE .*all saved.*"));

    cluster.helm("uninstall backup -n shop --cascade orphan");
    await("a missed run", () -> state().startsWith("DEAD missed its run"));
    await("the group's alert", () -> cluster.chat().contains("store/web"));
    assertThat(cluster.chat()).contains("exit code 3").doesNotContain("does not accept alerts");
  }

  private void schedule(String script) throws Exception {
    // A statically linked busybox may be unable to resolve names.
    String address = cluster.get("-n phial service/phial-agents").at("/spec/clusterIP").asText();
    String values =
        "{schedule: '* * * * *', image: '%s', command: [sh, -c, '%s'], phial: {url: 'http://%s:8080'}}"
            .formatted(TestCluster.BUSYBOX, script, address);
    cluster.helm(
        "upgrade --install backup ../helm/examples/cronjob -n shop -f", cluster.file(values));
  }

  private String state() throws Exception {
    JsonNode job = cluster.api("/v1/clients/" + ID);
    return job.path("verdict").asText() + " " + job.path("reason").asText() + job.path("payload");
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }
}
