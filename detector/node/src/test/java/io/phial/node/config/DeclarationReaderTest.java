package io.phial.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Fuzz;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class DeclarationReaderTest {
  private static final List<byte[]> VALID =
      Stream.of(
              "set: shop\nx-a: &a {tz: UTC}\nexpectations:\n  - {<<: *a, id: b, cron: 0 3 * * *, labels: {t: s}}\n",
              "expectations:\n  - web min=2 description='a, b' label=t=s # c\n  - www http://h/?a=1,2 status=204\n",
              "mutes: [{id: a/, cron: 0 2 * * 0, for: PT2H}]\n---\nexpectations: [{id: p, url: 'tcp://h:1'}]\n")
          .map(text -> text.getBytes(UTF_8))
          .toList();

  private static DeclarationReader read(String set, String... files) {
    var reader = new DeclarationReader(set);
    for (int i = 0; i < files.length; i++) {
      reader.read("f" + i, files[i].getBytes(UTF_8));
    }
    return reader;
  }

  @Test
  void shouldKeepTextsThatYamlWouldTakeForOtherTypes() {
    var reader =
        read("", "expectations: [{id: no}, {id: 010}, {id: 1e3}, {id: '~'}, {id: 2027-01-09}]");
    assertThat(reader.sets().getFirst().expectations())
        .map(DeclaredExpectation::id)
        .containsExactly("no", "010", "1e3", "~", "2027-01-09");
  }

  @Test
  void shouldRefuseAnIdThatAnotherFileHas() {
    assertThat(
            read("", "expectations: [web min=2]", "\nexpectations: [{id: web/, min: 3}]")
                .problems())
        .containsExactly("f1:2: web/: it must be given once, but is also at f0:1");
  }

  /** With --prune, what a failed template leaves would otherwise remove everything. */
  @ParameterizedTest
  @ValueSource(strings = {"", "# nothing", "set: shop", "expectations:"})
  void shouldRefuseAFileThatDeclaresNothing(String text) {
    assertThat(read("shop", text).problems())
        .singleElement()
        .asString()
        .contains("nothing is declared");
    assertThat(read("shop", "expectations: []").problems()).isEmpty();
  }

  @Test
  void shouldRefuseASetThatContradictsTheCommandOrIsThatOfTheSettings() {
    assertThat(read("a", "{set: b, expectations: []}").problems())
        .singleElement()
        .asString()
        .contains("names a");
    assertThat(read("", "{set: (settings), expectations: []}").problems()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[*%1$s, *%1$s, *%1$s, *%1$s, *%1$s, *%1$s]",
        "{<<: [*%1$s, *%1$s, *%1$s, *%1$s, *%1$s, *%1$s]}"
      })
  void shouldRefuseAliasesThatExpandWithoutEnd(String level) {
    StringBuilder text = new StringBuilder("x-0: &a0 {k: v}\n");
    for (int i = 1; i < 30; i++) {
      text.append(String.format(Locale.ROOT, "x-%2$d: &a%2$d " + level + "\n", "a" + (i - 1), i));
    }
    assertThat(read("", text.toString()).problems()).singleElement().asString().contains("aliases");
    assertThat(read("", "expectations: &self [*self]").problems())
        .singleElement()
        .asString()
        .contains("aliases");
  }

  static LongStream seeds() {
    return LongStream.range(0, 4);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void shouldReadOrRefuseAnyBytes(long seed) {
    Fuzz fuzz = new Fuzz(seed);
    for (int i = 0; i < 500; i++) {
      Fuzz.check(
          fuzz.bytes(VALID),
          bytes -> {
            var reader = new DeclarationReader("");
            reader.read("f", bytes);
            if (reader.problems().isEmpty()) {
              String written = DeclarationWriter.write(reader.sets());
              assertThat(DeclarationWriter.write(read("", written).sets())).isEqualTo(written);
            }
          });
    }
  }
}
