package shop;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.phial.client.watch.PhialWatcher;
import io.phial.harness.Cluster;
import io.phial.harness.Member;
import io.phial.harness.junit.ChaosTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The starter beats, the harness kills, and the SDK hears of it. */
class ShopTest {
  @SpringBootApplication
  public static class Shop {
    public static void main(String[] args) {
      SpringApplication.run(Shop.class, args);
    }
  }

  @ChaosTest(members = 1, required = true)
  @Timeout(value = 3, unit = MINUTES)
  void shouldHearOfTheKilledShop(Cluster cluster) throws Exception {
    Member shop = cluster.members().get(0);
    String nodes = "--phial.nodes=" + System.getenv("PHIAL_NODE") + ":7070";
    shop.start(
        Cluster.javaCommand(Shop.class, List.of(nodes, "--phial.id=shop/1", "--server.port=0")));
    try (var watcher = PhialWatcher.connect(System.getenv("PHIAL_NODE") + ":8080")) {
      var dead = new CompletableFuture<String>();
      watcher.onDead("shop/", client -> dead.complete(client.id()));
      while (watcher.pick("shop/", 1).get().isEmpty()) {
        Thread.sleep(200);
      }
      cluster.kill(shop, Duration.ofMinutes(3));
      assertEquals("shop/1", dead.get());
    }
  }
}
