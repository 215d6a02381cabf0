package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class HazelcastSeedResolverTest {
  @Test
  void shouldTellEachAddressOnceInTheOrderOfTheSettings() {
    HazelcastSeedResolver names =
        new HazelcastSeedResolver(
            List.of("127.0.0.9:5701", "[::1]:5702", "127.0.0.1:1", "127.0.0.9:5701"), any -> true);
    assertThat(names.addresses().stream().map(a -> a.getAddress().getHostAddress()))
        .containsExactly("127.0.0.9", "0:0:0:0:0:0:0:1", "127.0.0.1");
    assertThat(names.holdsNames()).isFalse();
  }

  @Test
  void shouldTakeANameThatNobodyHasYetForNobody() {
    HazelcastSeedResolver names =
        new HazelcastSeedResolver(List.of("nobody.invalid:5701", "127.0.0.1:5701"), any -> true);
    assertThat(names.addresses()).hasSize(1);
    assertThat(names.holdsNames()).isTrue();
    assertThat(names.discoverNodes()).hasSize(1);
  }
}
