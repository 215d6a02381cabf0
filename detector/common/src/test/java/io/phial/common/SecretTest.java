package io.phial.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cannot load https://u:p@a/keys?k=v now|cannot load https://******@a/keys?****** now",
        "path=/ping/0123456789-0123456789-01/fail|path=/ping/******/fail",
        "Bearer eyJhbGci.eyJzdWIi.c2ln|Bearer ******",
        "{\"a\":\"http://a/?k=\\\"\",\"b\":\"u@b\"}|{\"a\":\"http://a/?******\\\"\",\"b\":\"u@b\"}",
        "page=http://a:80/ id=shop/ping/1|page=http://a:80/ id=shop/ping/1",
        "id=00112233445566778899aabbccddeeff|id=00112233445566778899aabbccddeeff"
      })
  void shouldHideOnlyWhatIsSecretInAnyText(String text, String shown) {
    assertThat(Secret.hideIn(text)).isEqualTo(shown);
  }

  @ParameterizedTest
  @CsvSource({
    "https://a/hush, https://a/******",
    "mqtt://u:hu/sh@a, mqtt://******@a",
    "a:80/health?key=hush, a:80/health?******",
    "u:hush@a:1, ******@a:1",
    "7:AAECAwQFBgcICQoLDA0ODw==, ******",
    "00112233445566778899aabbccddeeff, ******",
    "/var/00112233445566778899aabbccddeeff/u@a, /var/00112233445566778899aabbccddeeff/u@a"
  })
  void shouldQuoteRefusedInputWithoutItsSecrets(String input, String shown) {
    assertThat(Secret.quote(input)).isEqualTo(shown);
  }
}
