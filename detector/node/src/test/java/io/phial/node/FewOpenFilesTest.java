package io.phial.node;

import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.cli.Main;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class FewOpenFilesTest {
  private static final int FILES = 600;

  @Test
  void shouldStayLiveWithMoreClientsThanFiles(@TempDir Path folder) throws Exception {
    int tcp = freePort();
    int http = freePort();
    Path log = folder.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder(
            "sh",
            "-c",
            "ulimit -n " + FILES + " && exec \"$0\" \"$@\"",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@../../image/node.jvm",
            "--enable-native-access=ALL-UNNAMED", // as in the manifest of the jar
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-XX:ActiveProcessorCount=2",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "node",
            "--cluster-view=embedded",
            "--gossip-port=" + freePort(),
            "--udp-port=0",
            "--tcp-port=" + tcp,
            "--http-port=" + http);
    builder.environment().put("PHIAL_GOSSIP_KEYS", "7:AAECAwQFBgcICQoLDA0ODw==");
    Process node = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    List<Socket> clients = new ArrayList<>();
    try {
      while (node.isAlive() && !Files.readString(log).contains("node ready")) {
        Thread.sleep(50);
      }
      assertThat(Files.readString(log))
          .contains(FILES + " open files leave room for")
          .doesNotContain("WARN  OpenFileBudget");
      for (int i = 0; i < FILES; i++) {
        clients.add(new Socket(InetAddress.getLoopbackAddress(), tcp));
      }
      until("the warning", () -> Files.readString(log).contains("refusing clients on port " + tcp));

      var livez = URI.create("http://127.0.0.1:" + http + "/livez").toURL().openConnection();
      livez.setReadTimeout(30_000);
      assertThat(livez.getHeaderField(0)).contains("200");
    } finally {
      node.destroyForcibly().waitFor();
      for (Socket client : clients) {
        client.close();
      }
    }
  }
}
