package io.phial.node.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.DeclarationReader;
import io.vertx.core.json.JsonObject;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Export, apply and export again gives the same file, whatever the texts are. */
class ExportPropertyTest {
  private static final List<String> PIECES =
      List.of(
          "a",
          "Z",
          "0",
          "010",
          "1e3",
          "0x1F",
          "no",
          "True",
          "null",
          "~",
          "<<",
          "=",
          " ",
          "  ",
          ": ",
          " #",
          "'",
          "\"",
          "\\",
          "\\n",
          ",",
          "- ",
          "? ",
          "*",
          "&",
          "!",
          "|",
          ">",
          "%",
          "@",
          "`",
          "{",
          "}",
          "[",
          "]",
          "---",
          "...",
          "/",
          "******",
          "é",
          "日本",
          "😀",
          "\u00A0",
          "\u0085",
          "\u2028",
          "\u2029",
          "\uFEFF",
          "\uFFFD",
          "12:30",
          "2027-01-09");

  private Random random;

  private String text() {
    return IntStream.rangeClosed(0, random.nextInt(4))
        .mapToObj(_ -> PIECES.get(random.nextInt(PIECES.size())))
        .collect(Collectors.joining());
  }

  private Map<String, Object> entry() {
    Map<String, Object> entry = new LinkedHashMap<>(Map.of("id", text()));
    List<Map<String, Object>> kinds =
        List.of(
            Map.of(),
            Map.of("min", 1 + random.nextInt(9)),
            Map.of(
                "cron", random.nextInt(60) + " 3 * * 1-5", "tz", "Asia/Tokyo", "max-run", "90 s"),
            Map.of("on-calendar", "Mon *-*~07/1 03:" + random.nextInt(60), "grace", "1h"),
            Map.of("interval", "2h", "grace", "1h", "post-only", true),
            Map.of("url", "https://h/a,b", "text", text(), "timeout", "5s", "status", 200));
    entry.putAll(kinds.get(random.nextInt(kinds.size())));
    entry.put("description", text());
    entry.put("labels", Map.of("team", text(), "on", text()));
    entry.put("severity", List.of("critical", "warning", "info").get(random.nextInt(3)));
    return entry;
  }

  /** JSON is YAML, and another library writes it. */
  private static String json(Map<String, Object> document) {
    return new JsonObject(document)
        .encode()
        .chars()
        .mapToObj(
            c -> c < 127 ? Character.toString(c) : "\\u" + HexFormat.of().toHexDigits((char) c))
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void shouldGiveTheSameFileAgain(long seed) {
    random = new Random(seed);
    var first = new SetsFixture();
    for (int i = 0; i < 300; i++) {
      Map<String, Object> entry = entry();
      Map<String, Object> mute =
          Map.of("id", text(), "cron", "@weekly", "for", "2h", "reason", text());
      String file =
          json(
              Map.of(
                  "set",
                  "s" + i,
                  "expectations",
                  List.of(entry),
                  "mutes",
                  i % 5 == 0 ? List.of(mute) : List.of()));
      var reader = new DeclarationReader("");
      reader.read("generated", file.getBytes(UTF_8));
      if (reader.problems().isEmpty() && first.apply(file).problems().isEmpty()) {
        var notes =
            first.table.find(reader.sets().getFirst().expectations().getFirst().id()).notes();
        assertThat(notes.description()).isEqualTo(entry.get("description"));
        assertThat(notes.labels()).isEqualTo(entry.get("labels"));
      }
    }
    assertThat(first.table.all()).hasSizeGreaterThan(120);
    String exported = first.export();

    assertThat(first.apply(exported).changes()).isEmpty();
    var second = new SetsFixture();
    assertThat(second.apply(exported).problems()).isEmpty();
    assertThat(second.export()).isEqualTo(exported);
    assertThat(second.table.all()).isEqualTo(first.table.all());
  }
}
