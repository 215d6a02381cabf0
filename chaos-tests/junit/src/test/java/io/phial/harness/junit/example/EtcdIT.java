package io.phial.harness.junit.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.junit.ChaosTest;
import io.phial.harness.junit.RandomFault;
import io.phial.harness.junit.Workload;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The workload of {@link RedisTest} on etcd, through its JSON API. */
class EtcdIT {
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @ChaosTest(isolation = Isolation.NAMESPACES, required = false)
  void shouldKeepWrites(Cluster cluster, Workload workload) throws Exception {
    RedisIT.assumeInstalled("etcd");
    List<String> peers = cluster.members().stream().map(m -> m + "=" + url(m, 2380)).toList();
    for (Member m : cluster.members()) {
      m.start(
          List.of(
              "etcd",
              "--name=" + m,
              "--data-dir=" + m.directory(),
              "--listen-client-urls=" + url(m, 2379),
              "--advertise-client-urls=" + url(m, 2379),
              "--listen-peer-urls=" + url(m, 2380),
              "--initial-advertise-peer-urls=" + url(m, 2380),
              "--initial-cluster=" + String.join(",", peers)));
    }
    workload.watchLeaders(this::term);
    workload.startWrites(this::put);
    workload.injectRandomFaults(Duration.ofSeconds(5), RandomFault.PARTITION);
    workload.assertNothingLost(Duration.ofMinutes(1), this::keys);
    workload.assertOneLeader();
  }

  private boolean put(Member member, String value) throws Exception {
    String key = Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
    post(member, "kv/put", "{\"key\":\"" + key + "\"}");
    return true;
  }

  private List<String> keys(Member member) throws Exception {
    String all = post(member, "kv/range", "{\"key\":\"AA==\",\"range_end\":\"AA==\"}");
    return fields(all, "key").stream()
        .map(key -> new String(Base64.getDecoder().decode(key), UTF_8))
        .toList();
  }

  private Optional<String> term(Member member) throws Exception {
    // A deposed Raft leader may still call itself the leader, but it cannot serve this read.
    post(member, "kv/range", "{\"key\":\"AA==\"}");
    String status = post(member, "maintenance/status", "{}");
    boolean leads = fields(status, "leader").equals(fields(status, "member_id"));
    return leads ? Optional.of(fields(status, "raftTerm").get(0)) : Optional.empty();
  }

  private String post(Member member, String path, String json) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(url(member, 2379) + "/v3/" + path))
            .timeout(Duration.ofSeconds(2))
            .POST(HttpRequest.BodyPublishers.ofString(json));
    var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(response.body());
    }
    return response.body();
  }

  private static List<String> fields(String json, String name) {
    return Pattern.compile('"' + name + "\":\"(.*?)\"")
        .matcher(json)
        .results()
        .map(m -> m.group(1))
        .toList();
  }

  private static String url(Member member, int port) {
    return "http://" + member.address() + ":" + port;
  }
}
