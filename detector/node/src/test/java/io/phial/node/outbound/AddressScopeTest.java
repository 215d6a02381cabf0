package io.phial.node.outbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import io.phial.node.outbound.AddressScope.Range;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressScopeTest {
  @ParameterizedTest
  @CsvSource({
    "LOOPBACK, 127.0.0.1 127.255.0.9 0.0.0.0 0.1.2.3 :: ::1 ::ffff:7f00:1 ::127.0.0.1 64:ff9b::7f00:1",
    "PRIVATE, 10.0.0.1 172.16.0.1 172.31.255.255 192.168.0.1 100.64.0.0 100.127.255.255 198.19.0.1",
    "PRIVATE, 169.254.0.1 168.63.129.16 224.0.0.1 255.255.255.255 ::ffff:10.0.0.1 64:ff9b::a00:1",
    "PRIVATE, fc00::1 fdff::1 fe80::1 fec0::1 ff02::1 64:ff9b:1::1",
    "PUBLIC, 203.0.113.5 172.15.255.255 172.32.0.0 100.63.255.255 100.128.0.0 128.0.0.1",
    "PUBLIC, 2001:db8::1 ::ffff:203.0.113.5 64:ff9b::cb00:7105"
  })
  void shouldFindTheRangeInEverySpelling(Range range, String addresses) throws Exception {
    for (String text : addresses.split(" ", -1)) {
      byte[] bytes = NetUtil.createByteArrayFromIpAddressString(text);
      // Unlike the other factories, this one keeps an IPv4-mapped address as it is.
      InetAddress address =
          bytes.length == 4
              ? InetAddress.getByAddress(bytes)
              : Inet6Address.getByAddress(null, bytes, -1);
      assertThat(AddressScope.of(address).range()).as(text).isEqualTo(range);
    }
  }

  @Test
  void shouldKnowTheAddressesOfThisMachine() throws Exception {
    for (InetAddress own :
        NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses).toList()) {
      assertThat(AddressScope.of(own).isOwn()).as("%s", own).isTrue();
    }
    assertThat(AddressScope.of(InetAddress.ofLiteral("203.0.113.5")).isOwn()).isFalse();
  }
}
