package io.phial.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OriginPolicyTest {
  @Test
  void shouldAcceptTheAdvertisedAddressOfANodeOnLoopback() {
    var policy = new OriginPolicy("127.0.0.1", List.of(), () -> List.of("http://192.0.2.1:8080"));

    assertThat(policy.refusal(Map.of("host", "192.0.2.1:8080")::get, null, false)).isNull();
    assertThat(policy.refusal(Map.of("host", "evil.example")::get, null, false)).contains("Host");
  }

  @Test
  void shouldNotTakeRemoteOrProxiedRequestsForLocal() {
    assertThat(OriginPolicy.isLocal("::1", "::1", name -> null)).isTrue();
    assertThat(OriginPolicy.isLocal("192.0.2.1", "192.0.2.1", name -> null)).isTrue();
    assertThat(OriginPolicy.isLocal("192.0.2.1", "192.0.2.2", name -> null)).isFalse();
    assertThat(OriginPolicy.isLocal("127.0.0.1", "127.0.0.1", Map.of("via", "x")::get)).isFalse();
  }
}
