package io.phial.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.cli.CommandLineFixture;
import io.phial.testkit.ReferencePage;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.Validator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** The reference, the JSON Schemas and the guides' examples agree with the readers. */
class EntriesDocTest {
  private static final Path DOCS = Path.of("../../docs");

  @Test
  void shouldListEveryOption() throws IOException {
    ReferencePage.check("entries.md", "expectations", table(DeclaredExpectation.SCHEMA));
    ReferencePage.check("entries.md", "mutes", table(RecurringMute.SCHEMA));
    ReferencePage.check("entries.md", "receivers", table(AlertReceiver.SCHEMA));
  }

  private static String table(EntrySchema<?> schema) {
    return schema.fields().stream()
        .map(field -> "|`%s`|`%s`|%s|\n".formatted(field.name(), example(field), field.help()))
        .collect(Collectors.joining("", "|Option|Example|Meaning|\n|---|---|---|\n", ""));
  }

  private static String example(Field field) {
    return field.isMap() ? "{" + field.example().replace("=", ": ") + "}" : field.example();
  }

  @Test
  void shouldKeepTheSchemasThatTheCommandPrints() throws IOException {
    ReferencePage.checkWhole(DOCS.resolve("schemas/entries.schema.json"), printed("schema"));
    ReferencePage.checkWhole(
        DOCS.resolve("schemas/settings.schema.json"), printed("schema", "--settings"));
  }

  private static String printed(String... args) {
    var command = new CommandLineFixture();
    assertThat(command.run(args)).isZero();
    return command.output();
  }

  private static boolean isValid(String schema, String yaml) {
    var options = new JsonSchemaOptions().setDraft(Draft.DRAFT7).setBaseUri("https://example.com/");
    return Validator.create(JsonSchema.of(new JsonObject(schema)), options)
        .validate(new JsonObject(JsonObject.mapFrom(new Yaml().load(yaml)).encode()))
        .getValid();
  }

  @Test
  void shouldAcceptTheExamplesOfTheReference() throws IOException {
    String page = Files.readString(DOCS.resolve("reference/entries.md"));
    List<String> examples =
        Pattern.compile("(?s)```yaml\n(.*?)```")
            .matcher(page)
            .results()
            .map(it -> it.group(1))
            .toList();
    assertThat(examples).hasSizeGreaterThan(2);
    for (String example : examples) {
      boolean isSettings = example.startsWith("alerts:");
      assertThat(isValid(isSettings ? printed("schema", "--settings") : printed("schema"), example))
          .as(example)
          .isTrue();
      var reader = new DeclarationReader("");
      reader.read("example", example.getBytes(UTF_8));
      assertThat(reader.problems().isEmpty()).as("%s", reader.problems()).isEqualTo(!isSettings);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "expectations: [{id: a, mni: 2}]",
        "expectations: [{min: 2}]",
        "mutes: [{id: a}]",
        "expect: 1"
      })
  void shouldLetAnEditorMarkAMistake(String yaml) {
    assertThat(isValid(printed("schema"), yaml)).isFalse();
    assertThat(isValid(printed("schema", "--settings"), yaml)).isFalse();
  }
}
