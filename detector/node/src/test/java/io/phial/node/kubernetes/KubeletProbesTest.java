package io.phial.node.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.kubernetes.DarkMachineRules.KubeletReachability;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a full backlog to drop packets")
class KubeletProbesTest {
  @Test
  void shouldLoseOnlyAKubeletThatItReachedBeforeAndThatDoesNotRefuse() throws IOException {
    KubeletProbes probes = new KubeletProbes();
    InetSocketAddress kubelet;
    try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      kubelet = (InetSocketAddress) port.getLocalSocketAddress();
      assertThat(Stream.generate(() -> probes.probe(kubelet)).limit(4))
          .startsWith(KubeletReachability.ANSWERED)
          .endsWith(KubeletReachability.LOST);
      assertThat(new KubeletProbes().probe(kubelet)).isEqualTo(KubeletReachability.UNKNOWN);
    }
    assertThat(probes.probe(kubelet)).isEqualTo(KubeletReachability.ANSWERED);
  }
}
