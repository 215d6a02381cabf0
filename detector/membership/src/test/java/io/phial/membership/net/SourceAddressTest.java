package io.phial.membership.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SourceAddressTest {
  @Test
  void shouldGroupIpv6ByNetworkAndIpv4ByAddress() {
    assertThat(SourceAddress.of("2001:db8::1"))
        .isEqualTo(SourceAddress.of("2001:db8::ffff:0:0:2"))
        .isNotEqualTo(SourceAddress.of("2001:db8:0:1::1"));
    assertThat(SourceAddress.of("fe80::1%eth0")).isEqualTo(SourceAddress.of("fe80::2"));
    assertThat(SourceAddress.of("::ffff:192.0.2.1"))
        .isEqualTo(SourceAddress.of("192.0.2.1"))
        .isNotEqualTo(SourceAddress.of("::ffff:192.0.2.2"));
  }
}
