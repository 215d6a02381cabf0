package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.Program;
import io.phial.node.config.Expectation;
import io.phial.node.config.OutboundSettings;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.AddressScope;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.node.probe.Zoo.Animal;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares the verdicts of a probe and of curl on each server of the {@link Zoo}. */
@Timeout(600)
class ZooTest {
  private static final Path GUIDE = Path.of("../../docs/guides/probes.md");
  private static final Pattern DIFFERENCE = Pattern.compile("<!-- zoo: (\\S+) -->");

  private final Vertx vertx = Vertx.vertx();
  private final RawServers servers = new RawServers();
  private final CompletableFuture<Void> over = new CompletableFuture<>();

  @AfterEach
  void stop() throws Exception {
    over.complete(null);
    servers.close();
    Await.completed(vertx.close());
  }

  @Test
  void shouldAgreeWithCurlExceptWhereTheGuideGivesAReason(@TempDir Path dir) throws Exception {
    Program.need("curl", "curl");
    Program.need("openssl", "openssl");
    var authority = new Authority(dir);
    List<Animal> animals = new Zoo(vertx, servers, authority).animals;
    String trusted = authority.trust().toString();
    Outbound.of(vertx).configure(new OutboundSettings(null, null, List.of(), trusted));
    var calls =
        new ProbeExecutor(
            vertx, new ProbeAllowList(false, List.of()), this::lookUp, AddressScope::of);
    Map<String, String> differences = new TreeMap<>();
    var causes = new SoftAssertions();

    for (Animal animal : animals) {
      Process curl = curl(animal, trusted);
      String result = probe(calls, animal);
      String ofCurl = new String(curl.getInputStream().readAllBytes(), UTF_8);
      if ((curl.waitFor() == 0) != result.isEmpty()) {
        differences.put(animal.name(), "probe: " + result + "; " + ofCurl.strip());
      }
      if (animal.result().isEmpty()) {
        causes.assertThat(result).as(animal.name()).isEmpty();
      } else {
        causes.assertThat(result).as(animal.name()).startsWith(animal.result());
      }
    }

    Set<String> explained =
        DIFFERENCE
            .matcher(Files.readString(GUIDE))
            .results()
            .map(found -> found.group(1))
            .collect(Collectors.toSet());
    assertThat(animals).hasSizeGreaterThan(60);
    causes.assertThat(differences).containsOnlyKeys(explained);
    causes.assertAll();
  }

  private static String probe(ProbeExecutor calls, Animal animal) throws Exception {
    Map<String, String> options =
        Map.of("url", animal.url(), "interval", "1m", "timeout", animal.hangs() ? "2s" : "30s");
    ProbeResult result =
        calls.call("", Expectation.of("zoo", options).probe(), first -> first, end -> {}).await();
    return result.equals(ProbeResult.PASSED) ? "" : result.outcome() + " " + result.cause();
  }

  private static Process curl(Animal animal, String trusted) throws Exception {
    String flags = "curl -q -sS -fL --compressed -b none -g --noproxy * -o /dev/null";
    List<String> command = new ArrayList<>(List.of(flags.split(" ", -1)));
    // A real name server may take long to deny a name.
    boolean isHopeless = animal.hangs() || (animal.url() + animal.result()).contains(".invalid");
    command.addAll(List.of("--cacert", trusted, "-m", isHopeless ? "2" : "30", animal.url()));
    if (animal.name().equals("first-address-dark")) {
      // curl gives the first address half of this time.
      command.addAll(List.of("--connect-timeout", "10"));
    }
    Zoo.NAMES.forEach((name, addresses) -> {
      if (!addresses.isEmpty()) {
        // Only --connect-to covers every port, and only --resolve takes several addresses.
        boolean isOne = !addresses.contains(",");
        String port = animal.url().replaceFirst(".*:(\\d+).*|.*", "$1");
        if (isOne) {
          command.addAll(List.of("--connect-to", name + "::" + addresses + ":"));
        } else if (!port.isEmpty()) {
          command.addAll(List.of("--resolve", name + ":" + port + ":" + addresses));
        }
      }
    });
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  /** Fails with the words of glibc. */
  private InetAddress[] lookUp(String name) throws UnknownHostException {
    String addresses = Zoo.NAMES.getOrDefault(name.toLowerCase(Locale.ROOT), "");
    if (name.startsWith("hangs.")) {
      over.join();
    }
    if (addresses.isEmpty()) {
      boolean isMissing = name.startsWith("missing.");
      throw new UnknownHostException(
          name
              + (isMissing
                  ? ": Name or service not known"
                  : ": Temporary failure in name resolution"));
    }
    List<InetAddress> found = new ArrayList<>();
    for (String address : addresses.split(",", -1)) {
      found.add(InetAddress.getByName(address));
    }
    return found.toArray(InetAddress[]::new);
  }
}
