package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.nio.file.FileSystems;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class LocalUsersTest {
  private static final Map<String, String> TOKEN = Map.of("PHIAL_AGENT_TOKEN", "secret");

  private static LocalUsers users(Map<String, String> environment, String... flags)
      throws Exception {
    List<String> all = new ArrayList<>(List.of("--node=a", "--name=a"));
    all.addAll(List.of(flags));
    return AgentConfig.load(all, environment).users();
  }

  @Test
  void shouldLimitItsCallersOnlyWithATokenAndOutsideAPod() throws Exception {
    var pod = Map.of("PHIAL_AGENT_TOKEN", "secret", "KUBERNETES_SERVICE_HOST", "10.0.0.1");

    assertThat(users(TOKEN).allowed()).hasSize(2);
    assertThat(users(TOKEN, "--users= root, 54321").allowed()).hasSize(4);
    assertThat(List.of(users(TOKEN, "--users=*"), users(Map.of()), users(pod)))
        .containsOnly(LocalUsers.ALL);
    assertThatThrownBy(() -> users(TOKEN, "--users=no-such-user")).hasMessageContaining("--users");
  }

  /** Java's usual socket is in the table of IPv6, where the machine has that. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldKnowTheUserOfAnOpenConnection(boolean isOnlyIpv4) throws Exception {
    var lookup = FileSystems.getDefault().getUserPrincipalLookupService();
    var others = new LocalUsers(List.of(lookup.lookupPrincipalByName("54321")));
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var agent = (InetSocketAddress) server.getLocalSocketAddress();
      SocketChannel caller =
          isOnlyIpv4 ? SocketChannel.open(StandardProtocolFamily.INET) : SocketChannel.open();
      caller.connect(agent);
      try (Socket accepted = server.accept()) {
        var from = (InetSocketAddress) accepted.getRemoteSocketAddress();

        assertThat(users(TOKEN).problem(from, agent)).isNull();
        assertThat(others.problem(from, agent)).contains("add that user to --users");
        caller.close();
        assertThat(users(TOKEN).problem(from, agent)).contains("keep the connection open");
      }
    }
  }
}
