package io.phial.harness.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeadershipTest {
  private final Leadership leadership = new Leadership();

  private void leads(String member, String term, int question, int reply) {
    leadership.onLeads(member, term, Duration.ofSeconds(question), Duration.ofSeconds(reply));
  }

  @Test
  void shouldFindALeaderWithinTheTermOfAnother() {
    leads("a", "1", 0, 1);
    leads("b", "2", 2, 3);
    leads("a", "1", 4, 5);
    assertThat(leadership.problems()).containsExactly("a and b both led at 3.0 s");
  }

  @Test
  void shouldAllowALateReplyOfTheOldLeader() {
    leads("a", "1", 0, 1);
    leads("b", "2", 3, 4);
    leads("b", "2", 5, 6);
    leads("a", "1", 2, 9);
    assertThat(leadership.problems()).isEmpty();
  }

  @Test
  void shouldAllowTheLeadToReturnBetweenTwoProbes() {
    leads("a", "1", 0, 1);
    leads("b", "2", 2, 3);
    leads("a", "3", 4, 5);
    leads("a", "3", 6, 7);
    assertThat(leadership.problems()).isEmpty();
  }

  @Test
  void shouldNotPassIfNoTermLasts() {
    leads("a", "1", 0, 1);
    leads("a", "2", 2, 3);
    assertThat(leadership.problems()).singleElement().asString().contains("nothing was checked");
  }
}
