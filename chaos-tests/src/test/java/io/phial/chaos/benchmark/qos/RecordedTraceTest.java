package io.phial.chaos.benchmark.qos;

import static java.lang.Double.parseDouble;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tukaani.xz.LZMA2Options;
import org.tukaani.xz.XZOutputStream;

class RecordedTraceTest {
  @TempDir Path directory;

  private RecordedTrace trace(String content) throws IOException {
    return trace(content.replace(';', '\n').getBytes(UTF_8));
  }

  private RecordedTrace trace(byte[] content) throws IOException {
    return new RecordedTrace(Files.write(directory.resolve("trace"), content), MILLISECONDS, 0);
  }

  /** A beat is written as sender, sequence, send time, arrival time and interval, in ms. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      value = {
        "fractions and losses|# x;a,1,1000,1000.25;;b, 7, 1100, 1101;a,2,2000,;a,3,3000,3001;|0 1 1000 1000.25 1000;1 7 1101 1101 1000;0 3 3000 3001 1000",
        "nanoseconds|c,n,sentNanos,arrivedNanos;a,1,5,9;a,2,105,110|0 1 0.000005 0.000009 0.0001;0 2 0.000105 0.00011 0.0001",
        "two units|c,n,sent_s,arrived_us;a,1,2,2000500;a,2,3,3000700|0 1 2000 2000.5 1000;0 2 3000 3000.7 1000",
        "long units|c,n,seconds,microseconds;a,1,2,2000500;a,2,3,3000700|0 1 2000 2000.5 1000;0 2 3000 3000.7 1000",
        "ordered by sender|a,1,0,1;a,2,10,11;b,1,5,6;|0 1 0 1 10;1 1 6 6 10;0 2 10 11 10",
        "reverse order|a,3,,30;a,2,,20;a,1,,10;a,0,,0;|0 0 0 0 10;0 1 10 10 10;0 2 20 20 10;0 3 30 30 10",
        "constant send time|a,1,0,10;a,2,0,30;a,4,0,70|0 1 10 10 20;0 2 30 30 20;0 4 70 70 20",
        "no send times|a,1,,10;a,2,,30;a,4,,70|0 1 10 10 20;0 2 30 30 20;0 4 70 70 20",
        "byte order mark|\uFEFFa,1,0,1;a,2,10,11|0 1 0 1 10;0 2 10 11 10",
        "clock ahead|a,1,90000,5;a,2,91000,1008|0 1 5 5 1000;0 2 1005 1008 1000",
        "clock behind|a,1,0,5005;a,2,1000,6008|0 1 5005 5005 1000;0 2 6005 6008 1000"
      })
  void shouldRead(String what, String content, String beats) throws IOException {
    assertThat(read(content))
        .as(what)
        .isEqualTo(Stream.of(beats.split(";")).map(RecordedTraceTest::beat).toList());
  }

  private static Beat beat(String text) {
    long[] n =
        Stream.of(text.split(" ")).mapToLong(s -> Math.round(parseDouble(s) * 1e6)).toArray();
    return new Beat((int) (n[0] / 1_000_000), n[1] / 1_000_000, n[2], n[3], n[4]);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a,-1,-x,-1|line 1: send time must be a number of milliseconds, was '-x'",
        "a,1,0|line 1: must have 4 fields (client, sequence, send time, arrival time), has 3",
        "a,1,0,1;a,x,0,1|line 2: sequence must be a whole number, was 'x'",
        "a,1,0,1;a,2,1e3,1|line 2: send time must be a number of milliseconds, was '1e3'",
        "a,1,0,1;a,2,3,4.x|line 2: arrival time must be a number of milliseconds, was '4.x'",
        "a,1,0,99999999999999999|line 1: arrival time must be a number of milliseconds, was '99999999999999999'",
        ",1,0,1|line 1: client must not be empty",
        "a,1,0,|line 1: the file must have a beat that arrived"
      })
  void shouldNameTheLineThatIsWrong(String content, String message) {
    assertThatThrownBy(() -> trace(content)).hasMessage(message);
  }

  private List<Beat> read(String content) throws IOException {
    List<Beat> beats = new ArrayList<>();
    trace(content).replay(beats::add);
    return beats;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a,65535,0,1;a,0,1000,1001|1",
        "a,9,0,1;a,3,1000,1001|1",
        "a,0,,1;a,0,,1001|1",
        "a,9,1000,1001;a,8,0,1002|0",
        "a,9,0,1;a,9,0,2|0",
        "a,9,1,1;a,8,2,2|0",
        "a,99,2000,2001;a,1,0,2002|0",
        "a,9,900,901;a,1,0,2001;a,2,100,2101;a,3,200,2201|1",
        "a,9,,901;a,1,,902;a,10,,1001;a,2,,1002;a,3,,1003|0"
      })
  void shouldTellARestartedCounterFromAnOvertakenBeat(String content, int sender)
      throws IOException {
    List<Beat> beats = read(content);
    assertThat(beats.get(beats.size() - 1).client()).isEqualTo(sender);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,3", "a,3,3000,30"})
  void shouldIgnoreALastRowThatIsCutOff(String last) throws IOException {
    assertThat(trace("a,1,1000,1001\r\na,2,2000,2001\n" + last).notes())
        .containsExactly("The last row is cut off and ignored.");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldReadCompressedFilesAndSayWhenTheyAreCutOff(boolean isXz) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out =
        isXz ? new XZOutputStream(packed, new LZMA2Options(0)) : new GZIPOutputStream(packed)) {
      out.write("a,1,0,1\nb,1,0,2\n".getBytes(UTF_8));
    }
    assertThat(trace(packed.toByteArray()).clients()).isEqualTo(2);
    assertThatThrownBy(() -> trace(Arrays.copyOf(packed.toByteArray(), packed.size() / 2)))
        .hasMessageContaining("the compressed file ends too early");
  }

  @Test
  void shouldSayWhatItReadsWhenTheFileIsNoText() {
    assertThatThrownBy(() -> trace(new byte[] {0x28, (byte) 0xB5, 0x2F}))
        .hasMessage("the file must be UTF-8 text, plain or compressed with gzip or xz");
  }

  @Test
  void shouldRefuseALineWithoutEnd() {
    assertThatThrownBy(() -> trace("a".repeat(TraceFile.LINE_CHARS_MAX + 1)))
        .hasMessage("line 1: must not be longer than 4096 characters");
  }
}
