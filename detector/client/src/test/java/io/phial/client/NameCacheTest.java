package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.Security;
import org.junit.jupiter.api.Test;

class NameCacheTest {
  private static final String NEGATIVE = "networkaddress.cache.negative.ttl";

  @Test
  void shouldReplaceOnlyTheDefaultOfTheJdk() {
    Security.setProperty(NEGATIVE, "7");
    NameCache.shorten();
    assertThat(Security.getProperty(NEGATIVE)).isEqualTo("7");

    Security.setProperty(NEGATIVE, "10");
    NameCache.shorten();
    assertThat(Security.getProperty(NEGATIVE)).isEqualTo("1");
  }
}
