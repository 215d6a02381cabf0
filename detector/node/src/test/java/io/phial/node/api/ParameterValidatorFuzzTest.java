package io.phial.node.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that API paths and queries are either parsed or rejected with a reason. */
class ParameterValidatorFuzzTest {
  private final ParameterValidator one = validator("getClient");
  private final ParameterValidator list = validator("listClients");

  @Property(tries = 10_000)
  void shouldReadRequestsOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of("limit=10&after=a%2Fb&local=true".getBytes(UTF_8), "sensor%201".getBytes(UTF_8));
    byte[] harmful = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        harmful,
        bytes -> one.validate(new String(bytes, UTF_8), null),
        InvalidParameterException.class);
    Fuzz.check(
        harmful,
        bytes -> list.validate("", new String(bytes, UTF_8)),
        InvalidParameterException.class);
  }

  private ParameterValidator validator(String operation) {
    return new ParameterValidator(OpenApiDocument.operations().get(operation));
  }
}
