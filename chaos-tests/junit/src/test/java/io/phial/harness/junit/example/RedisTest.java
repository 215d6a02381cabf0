package io.phial.harness.junit.example;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.junit.ChaosTest;
import io.phial.harness.junit.RandomFault;
import io.phial.harness.junit.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Assertions;
import redis.clients.jedis.Jedis;

class RedisTest {
  static final String REDIS_AND_SENTINEL =
      """
      set -e; cd "$0"; me=$1; master=$2
      [ $me = $master ] || follow="--replicaof $master 6379"
      redis-server --protected-mode no --repl-diskless-sync-delay 0 $follow &
      [ ! -f sentinel.conf ] || redis-server sentinel.conf --sentinel # after a restart
      until redis-cli -h $master info | grep -q slave1:; do kill -0 $!; sleep 0.1; done
      echo "sentinel monitor db $master 6379 2
            sentinel down-after-milliseconds db 1000
            sentinel failover-timeout db 2000" > sentinel.conf
      redis-server sentinel.conf --sentinel
      """;

  @ChaosTest(isolation = Isolation.NAMESPACES)
  void shouldKeepWrites(Cluster cluster, Workload workload) throws Exception {
    String master = cluster.member("m1").address();
    for (Member m : cluster.members()) {
      m.start(List.of("sh", "-c", REDIS_AND_SENTINEL, "" + m.directory(), m.address(), master));
    }
    workload.watchLeaders(m -> term(m));
    workload.startWrites((m, value) -> term(m).isPresent() && ask(m, r -> r.sadd("s", value)) > 0);
    workload.injectRandomFaults(Duration.ofSeconds(5), RandomFault.PARTITION);
    Assertions.assertAll(
        () -> workload.assertNothingLost(Duration.ofSeconds(15), m -> ask(m, r -> r.smembers("s"))),
        () -> workload.assertOneLeader());
  }

  /** A master gets a new replication id with each promotion. */
  static Optional<String> term(Member member) {
    String info = ask(member, redis -> redis.info("replication"));
    boolean leads = info.contains("role:master");
    return info.lines().filter(line -> leads && line.startsWith("master_replid:")).findAny();
  }

  static <T> T ask(Member member, Function<Jedis, T> command) {
    try (Jedis redis = new Jedis(member.address(), 6379)) {
      return command.apply(redis);
    }
  }
}
