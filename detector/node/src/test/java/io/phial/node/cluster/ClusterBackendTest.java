package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class ClusterBackendTest {
  @Test
  void shouldFindTheAdvertisedAddressOfAnIpv6Member() {
    assertThat(ClusterBackend.gossipOf(new InetSocketAddress("fd00::2", 5702), 5701 - 7946))
        .isEqualTo(new Endpoint("fd00::2", 7947));
  }
}
