package io.phial.common;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SavedTextTest {
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void shouldDropWhatAnEditorDoesNotShow(String charset) {
    String saved = "\uFEFFfirst \t\r\n\r\n\uFEFF sec\u00f6nd word \rthird\n";

    assertThat(SavedText.decode(saved.getBytes(Charset.forName(charset))))
        .isEqualTo("first\n\n sec\u00f6nd word\nthird\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a", "a b\nc", "a\n\n"})
  void shouldKeepACleanText(String text) {
    assertThat(SavedText.decode(text.getBytes(UTF_8))).isEqualTo(text);
  }

  @Test
  void shouldKeepWhatIsNoText() {
    byte[] der = {0x30, (byte) 0x82, ' ', '\r', '\n', ' '};

    assertThat(SavedText.decode(der).getBytes(ISO_8859_1)).isEqualTo(der);
  }
}
