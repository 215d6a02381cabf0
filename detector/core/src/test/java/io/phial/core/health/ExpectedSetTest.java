package io.phial.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpectedSetTest {
  @ParameterizedTest
  @CsvSource({
    "deployment, web-7d4b9c8f6-x2x4z, shop/web_deployment",
    "deployment, web-0, shop/web",
    "statefulset, web-0, shop/web_statefulset",
    "daemonset, web-x2x4z, shop/web_daemonset",
    "cronjob, web-29971176-x2x4z, ''",
    "job, web-x2x4z, ''",
    "job, web-4-x2x4z, ''",
    "job, web-7d4b9c8f6-x2x4z, shop/web"
  })
  void shouldCountAPodOnlyForItsOwnWorkload(String namesake, String pod, String group) {
    Set<String> groups = new HashSet<>(Set.of("shop/web"));
    Set<String> jobs = new HashSet<>();
    (namesake.endsWith("job") ? jobs : groups).add("shop/web_" + namesake);
    var expected = new ExpectedSet(jobs, groups, groups, 0);
    assertThat(String.join(" ", expected.groupsOf("shop/web/" + pod))).isEqualTo(group);
  }
}
