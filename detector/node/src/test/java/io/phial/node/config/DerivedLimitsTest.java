package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DerivedLimitsTest {
  @ParameterizedTest
  @CsvSource({"0,100", "1,100", "4,400", "8589934591,1000"})
  void shouldScaleWithinBounds(long units, int limit) {
    assertThat(DerivedLimits.scaled(100, units)).isEqualTo(limit);
  }

  @Test
  void shouldDeriveLimitsFromSettings() throws ConfigException {
    Map<String, String> flags =
        Map.of(
            "member.stability",
            "10s",
            "http.event-keep-alive",
            "5m",
            "profiles.iot.payload-bytes-max",
            "1000");
    NodeConfig config = ConfigLoader.load(null, Map.of(), flags).config();
    assertThat(config.cluster().operationTimeout()).hasSeconds(15);
    assertThat(config.http().idleTimeout()).hasMinutes(10);
    assertThat(config.protocols().payloadBytesMax()).isEqualTo(1000);
  }

  @Test
  void shouldNotCallNodesUnreachableSoonerWhenTheyAreSuspectedSooner() throws Exception {
    assertThat(CoreOptionsMapper.member(with("member.suspect-phi", "1")).unreachablePhi())
        .isEqualTo(5);
  }

  @Test
  void shouldLetOperatorsLimitConnections() throws Exception {
    assertThat(with("clients.connections-max", "7").clients().connectionsMax()).isEqualTo(7);
    assertThat(with("node.id", "n1").clients().connectionsMax())
        .isBetween(1000, (int) (DerivedLimits.HEAP_BYTES / 9000));
  }

  @Test
  void shouldWeighTlsConnectionsOnlyAgainstTheDefaultLimit() throws Exception {
    var flags = Map.of("tcp.tls-port", "7443", "tls.cert", "c", "tls.key", "k", "auth.jwks", "j");
    var clients = ConfigLoader.load(null, Map.of(), flags).config().clients();

    assertThat(clients.connectionsMax())
        .isEqualTo(with("node.id", "n1").clients().connectionsMax());
    assertThat(clients.tlsWeight()).isEqualTo(10);
    assertThat(with("clients.connections-max", "7").clients().tlsWeight()).isOne();
  }

  @Test
  void shouldDeriveTheNumberOfClientsFromTheHeap() {
    assertThat(DerivedLimits.clientsMax(0, 32L << 20)).isEqualTo(1000);
    assertThat(DerivedLimits.clientsMax(0, 164L << 20)).isEqualTo(81_920);
    assertThat(DerivedLimits.clientsMax(7, 164L << 20)).isEqualTo(7);
  }

  private static NodeConfig with(String name, String value) throws ConfigException {
    return ConfigLoader.load(null, Map.of(), Map.of(name, value)).config();
  }
}
