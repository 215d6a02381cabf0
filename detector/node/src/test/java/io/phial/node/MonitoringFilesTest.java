package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Checks the Grafana dashboard and the alert rules against the metrics of a running node. */
class MonitoringFilesTest {
  private static final Path FILES = Path.of("../../helm/phial/monitoring");
  private static final Path RULE_TESTS = Path.of("src/test/resources/alerts-test.yaml");
  private static final String RULE_JOB = "job=\"phial\"";
  private static final Set<String> ADDED_BY_PROMETHEUS = Set.of("job", "instance", "namespace");
  private static final String SELECTOR = "(\\w+)\\{([^}]*)}";
  private static final String GROUPING = "by \\(([^)]*)\\)";
  private static final String PLACEHOLDER = "\\{\\{ ?(?:\\$labels\\.)?(\\w+)";

  private static List<String> samples;

  @BeforeAll
  static void scrape(@TempDir Path directory) throws Exception {
    samples = ("up 1\n" + MetricsReferenceTest.scrapeNode(directory)).lines().toList();
  }

  @Test
  void shouldAlertOnlyOnWhatANodeExposes() throws IOException {
    assertThat(rules())
        .isNotEmpty()
        .allSatisfy(rule -> assertThat(problems(rule, RULE_JOB)).isEmpty());
  }

  @Test
  void shouldDrawOnlyWhatANodeExposes() throws IOException {
    assertThat(panelQueries())
        .isNotEmpty()
        .allSatisfy(query -> assertThat(problems(query, "job=\"$job\"")).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "phial_client{job=\"phial\"}",
        "phial_gossip_members{job=\"phial\", state=\"DEAD\"}",
        "phial_gossip_members{job=\"phial\", to=\"dead\"}",
        "phial_gossip_members{state=\"dead\"}",
        "sum by (verdict) (phial_client_verdicts_total{job=\"phial\"})",
        "phial_clients{job=\"phial\"} / phial_clients"
      })
  void shouldNoticeAWrongQuery(String expression) {
    assertThat(problems(Map.of("expr", expression), RULE_JOB)).isNotEmpty();
  }

  @Test
  void shouldRaiseEachAlertOnlyForItsFault() throws Exception {
    for (Map<?, ?> rule : rules()) {
      assertThat(RULE_TESTS).content().contains("\"" + rule.get("alert") + "\"");
    }
    promtool("test", RULE_TESTS);
  }

  @Test
  void shouldHaveValidPromQlInEveryPanel(@TempDir Path directory) throws Exception {
    List<Map<String, String>> rules = new ArrayList<>();
    for (Map<?, ?> query : panelQueries()) {
      String expression = query.get("expr").toString().replace("$__rate_interval", "1m");
      rules.add(Map.of("record", "query" + rules.size(), "expr", expression));
    }
    String yaml = new Yaml().dump(Map.of("groups", List.of(Map.of("name", "all", "rules", rules))));
    promtool("check", Files.writeString(directory.resolve("panels.yaml"), yaml));
  }

  private static void promtool(String command, Path file) throws Exception {
    Program.need("promtool", "prometheus");
    try (Program promtool = Program.start(List.of("promtool", command, "rules", file.toString()))) {
      assertThat(promtool.exit()).as(promtool.output()).isZero();
    }
  }

  /** Checks the selectors of a query, and the labels in its groupings, legend and annotations. */
  private static List<String> problems(Map<?, ?> query, String job) {
    String expression = query.get("expr").toString();
    List<String> labels =
        Stream.concat(matches(GROUPING, expression), matches(PLACEHOLDER, query.toString()))
            .flatMap(match -> Stream.of(match.group(1).split(", ", -1)))
            .filter(label -> !ADDED_BY_PROMETHEUS.contains(label))
            .map(label -> label + "=")
            .toList();
    List<String> problems = new ArrayList<>();
    for (MatchResult selector : matches(SELECTOR, expression).toList()) {
      List<String> wanted = new ArrayList<>(List.of(selector.group(2).split(", ", -1)));
      if (!wanted.remove(job)) {
        problems.add(selector.group() + " lacks " + job);
      }
      wanted.addAll(labels);
      if (!isExposed(selector.group(1), wanted)) {
        problems.add("a node has no " + selector.group(1) + " with " + wanted);
      }
    }
    // Without selectors, groupings, ranges, functions and operators, only bare metrics are left.
    String known = String.join("|", SELECTOR, GROUPING, "\\[.*?]|\\w+\\(|\\b(sum|max|or)\\b");
    matches("[a-z]\\w*", expression.replaceAll(known, " "))
        .forEach(metric -> problems.add(metric.group() + " lacks " + job));
    return problems;
  }

  private static boolean isExposed(String metric, List<String> labels) {
    return samples.stream()
        .filter(sample -> sample.startsWith(metric + "{") || sample.startsWith(metric + " "))
        .map(sample -> sample.replace('{', ','))
        .anyMatch(sample -> labels.stream().allMatch(label -> sample.contains("," + label)));
  }

  private static Stream<MatchResult> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results();
  }

  private static List<Map<?, ?>> rules() throws IOException {
    Map<?, ?> file = new Yaml().load(Files.readString(FILES.resolve("alerts.yaml")));
    assertThat(children(file, "groups")).as("the chart installs one group").hasSize(1);
    return children(file, "groups").flatMap(group -> children(group, "rules")).toList();
  }

  private static List<Map<?, ?>> panelQueries() throws IOException {
    Map<?, ?> file = new JsonObject(Files.readString(FILES.resolve("dashboard.json"))).getMap();
    return children(file, "panels").flatMap(panel -> children(panel, "targets")).toList();
  }

  private static Stream<Map<?, ?>> children(Map<?, ?> parent, String field) {
    return parent.get(field) instanceof List<?> list
        ? list.stream().map(child -> (Map<?, ?>) child)
        : Stream.empty();
  }
}
