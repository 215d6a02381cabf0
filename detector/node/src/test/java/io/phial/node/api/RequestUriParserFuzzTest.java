package io.phial.node.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.testkit.Fuzz;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that API paths and queries are either parsed or rejected with a reason. */
class RequestUriParserFuzzTest {
  private static final Set<String> KNOWN = Set.of("limit", "after", "local");

  @Property(tries = 10_000)
  void shouldReadRequestsOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of("limit=10&after=a%2Fb&local=true".getBytes(UTF_8), "sensor%201".getBytes(UTF_8));
    byte[] harmful = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        harmful,
        bytes -> RequestUriParser.clientId(new String(bytes, UTF_8)),
        RequestException.class);
    Fuzz.check(
        harmful,
        bytes -> {
          Map<String, String> said = RequestUriParser.parameters(new String(bytes, UTF_8), KNOWN);
          RequestUriParser.integer("limit", said.get("limit"), 1, 1_000, 100);
          RequestUriParser.truth("local", said.get("local"));
        },
        RequestException.class);
  }
}
