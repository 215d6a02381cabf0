package io.phial.client.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GivenNodesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a|a:7070|http://a:8080
          a_b/|a_b:7070|http://a_b:8080
          a:1/#/clients|a:1|http://a:1
          a:1:2|a:1|http://a:2
          [::1]|[::1]:7070|http://[::1]:8080
          [::1]:1:2/|[::1]:1|http://[::1]:2
          tls://a:1:2|tls://a:1|https://a:2
          https://a/phial/#x|https://a/phial|https://a/phial
          a:1/phial|http://a:1/phial|http://a:1/phial
          a, b:1|a:7070,b:1|http://a:8080,http://b:1
          a,http://b:1|http://a:8080,http://b:1|http://a:8080,http://b:1
          """)
  void shouldReadEveryForm(String given, String beats, String apis) {
    GivenNodes nodes = GivenNodes.parse(given);
    assertThat(String.join(",", nodes.beats())).isEqualTo(beats);
    assertThat(String.join(",", nodes.apis())).isEqualTo(apis);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a,|was empty
          a:0|was a:0
          a:1:70000|was a:1:70000
          ftp://a|was ftp://a
          http://a:1:2|was http://a:1:2
          tls://a|was tls://a
          tls://a:1|must name the HTTPS port too
          ::1|in brackets
          http://a/?token=x|--token-file
          http://a/b c|U+0020
          """)
  void shouldSayWhatIsWrong(String given, String message) {
    assertThatThrownBy(() -> GivenNodes.parse(given).apis()).hasMessageContaining(message);
  }

  @Property(tries = 2_000)
  void shouldReadAddressesOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid = List.of("p-0.p:7070:8080, [::1]:7071,https://a/b#c".getBytes(UTF_8));
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> GivenNodes.parse(new String(bytes, UTF_8)).beats(),
        IllegalArgumentException.class);
  }
}
