package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.harness.Poll;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Times each view of the page on one node with {@code -Dphial.page.clients} clients. */
@EnabledIfSystemProperty(
    named = "phial.page.clients",
    matches = "\\d+",
    disabledReason = "needs -Dphial.page.clients, such as 1000000")
class LargePageIT {
  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void shouldShowEveryView() throws Exception {
    int clients = Integer.getInteger("phial.page.clients");
    String count = String.format(Locale.ROOT, "%,d", clients);
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withNodes(1)
            .withJvmArgs("-Xms1g", "-Xmx2g", "-XX:TieredStopAtLevel=4")
            .withSettings(List.of("clients.max=" + 2 * clients));
    try (Browser browser = new Browser();
        DemoCluster cluster = new DemoCluster(spec)) {
      cluster.verdicts().keepOnly(observed -> false);
      cluster.start();
      var options =
          List.of(
              "--duration=1h",
              "--id-prefix=fleet/device-",
              "--clients=" + clients,
              "--interval=10m",
              "--starts-per-second=8000");
      var ports = List.of(cluster.node("n1").ports().udpEndpoint());
      cluster.startChild("bench", BenchLauncher.command(4096, ports, options), line -> {});
      String page = cluster.node("n1").ports().url() + "/#";
      browser.emulate(Browser.WIDE_PIXELS, "light");
      browser.open(page);
      Poll.Question areAllAlive = () -> browser.texts("[data-count=ALIVE]").contains(count);
      assertThat(Poll.until(Duration.ofMinutes(12), areAllAlive)).as("all are alive").isTrue();
      int last = clients - 1;
      for (int round = 0; round < 3; round++) {
        time(browser, page + "/", "[data-count=ALIVE]", count);
        time(browser, page + "/clients", "h2", count + " clients");
        time(browser, page + "/clients?search=" + last, "[data-client-id]", "-" + last);
        time(browser, page + "/clients/fleet/device-" + last, "[data-availability]", "");
        time(browser, page + "/groups", "[data-group=fleet]", count);
        time(browser, page + "/groups/fleet", "h2", count + " clients");
        time(browser, page + "/incidents", "h2", "in the last");
      }
      // The availability of so large a group is refused, and the browser logs that.
      assertThat(browser.takeErrors()).allMatch(line -> line.contains("/v1/availability"));
    }
  }

  private static void time(Browser browser, String url, String selector, String text)
      throws InterruptedException {
    browser.open(url);
    browser.await(selector, text);
    long millis = browser.number("performance.now()");
    System.out.println("page: " + url.substring(url.indexOf('#')) + " took " + millis + " ms");
  }
}
