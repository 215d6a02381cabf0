package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.NodeProblem;
import io.phial.core.blind.BlindCause;
import io.phial.node.config.AlertAnnotations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class RunbookTest {
  private final String html = WebUiFile.read("runbook.md").plain().toString();

  RunbookTest() throws IOException {}

  @Test
  void shouldHaveOneSectionForEachCause() {
    for (NodeProblem.Cause cause : NodeProblem.Cause.values()) {
      assertOpens(link("problem:n1:" + cause, Kind.PHIAL, "n1"));
    }
    for (BlindCause cause : BlindCause.values()) {
      assertOpens(link("blind:" + cause, Kind.BLIND, "any"));
    }
    assertOpens(link("node:n1", Kind.PHIAL, "n1"));
    assertOpens(link("any", Kind.CLIENT, "_kubernetes/controller"));
    assertOpens(link("any", Kind.GROUP, "_kubernetes/namespaces/"));
    assertOpens(link("any", Kind.GROUP, "shop/_annotations/"));
    assertOpens(link("any", Kind.GROUP, "shop/_sidecars/"));
  }

  @Test
  void shouldHaveASectionForEachPrometheusRuleAboutPhial() throws IOException {
    String file = Files.readString(Path.of("../../helm/phial/monitoring/alerts.yaml"));
    assertThat(all("- alert: (.*(\n .*)+)", file))
        .filteredOn(rule -> !rule.matches("(?s)Phial(GroupBelowMinimum|ClientsDied)\n.*"))
        .isNotEmpty()
        .allMatch(rule -> rule.contains("runbook_url: http://localhost:8080/runbook"));
    all("8080(/runbook#.*)", file).forEach(this::assertOpens);
  }

  @Test
  void shouldLeaveOtherAlertsAndRunbooksAlone() {
    assertThat(link("client:a:LOG", Kind.CLIENT, "a:LOG")).isEmpty();
    Alert alert = Alert.of("any", Kind.CLIENT, "_kubernetes/controller", 1, "why", 1, 0);
    assertThat(Runbook.link(alert, new AlertAnnotations("", "http://wiki/"), "http://n1"))
        .isEqualTo("http://wiki/");
  }

  @Test
  void shouldConvertAllMarkdown() {
    assertThat(html).doesNotContainPattern("(?m)[`*|\\[]|expect:|Causes:|(^|<p>)([-# ]|\\d+\\. )");
    all("href=\"(#.*?)\"", html).forEach(anchor -> assertOpens("/runbook" + anchor));
  }

  private void assertOpens(String link) {
    assertThat(all(" id=\"(.*?)\"", html))
        .as("the headings and causes in docs/guides/runbook.md")
        .containsOnlyOnce(link.replace("/runbook#", ""));
  }

  private static String link(String key, Kind kind, String subject) {
    return Runbook.link(Alert.of(key, kind, subject, 1, "why", 1, 0), AlertAnnotations.NONE, "");
  }

  private static List<String> all(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
