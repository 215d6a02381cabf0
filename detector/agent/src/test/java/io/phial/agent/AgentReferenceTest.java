package io.phial.agent;

import io.phial.testkit.ReferencePage;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class AgentReferenceTest {
  @Test
  void shouldMatchTheHelp() throws IOException {
    ReferencePage.check("cli.md", "agent", "```text\n" + Main.help() + "```");
  }
}
