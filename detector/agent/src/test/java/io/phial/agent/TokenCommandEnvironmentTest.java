package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class TokenCommandEnvironmentTest {
  @Test
  void shouldNotPassItsTokenToTheTokenCommand(@TempDir Path folder) throws Exception {
    Path program = folder.resolve("token");
    Files.writeString(
        program,
        "#!/bin/sh\necho \"got [$PHIAL_AGENT_TOKEN$PHIAL_TOKEN$PHIAL_GOSSIP_KEYS]\" >&2\necho fresh\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            AgentMain.class.getName(),
            "--nodes=127.0.0.1:1:1",
            "--name=a",
            "--port=0",
            "--token-command=" + program);
    for (String name : List.of("PHIAL_AGENT_TOKEN", "PHIAL_TOKEN", "PHIAL_GOSSIP_KEYS")) {
      builder.environment().put(name, "hush");
    }
    Process agent = builder.start();
    try (BufferedReader log = agent.errorReader()) {
      assertThat(log.lines().filter(line -> line.startsWith("got ")).findFirst())
          .hasValue("got []");
    } finally {
      agent.destroyForcibly();
    }
  }
}
