package io.phial.chaos.qos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
    Path file = directory.resolve("trace.csv");
    Files.writeString(file, content);
    return new RecordedTrace(file, TimeUnitOfTrace.MS, 0);
  }

  @Test
  void shouldReadBeatsWithFractionsAndLosses() throws IOException {
    assertThat(read("# a comment;a,1,1000,1000.25;;b, 7, 1100, 1101;a,2,2000,;a,3,3000,3001\r;"))
        .extracting(Beat::client, Beat::sequence, Beat::arrivedNanos, Beat::intervalNanos)
        .containsExactly(
            tuple(0, 1L, 1_000_250_000L, 1_000_000_000L),
            tuple(1, 7L, 1_101_000_000L, 1_000_000_000L),
            tuple(0, 3L, 3_001_000_000L, 1_000_000_000L));
  }

  @Test
  void shouldTakeTheUnitFromTheHeader() throws IOException {
    String content = "client,sequence,sentNanos,arrivedNanos\na,1,5,9\na,2,105,110\n";
    assertThat(read(content).get(0)).isEqualTo(new Beat(0, 1, 5, 9, 100, ""));
    assertThat(trace(content).intervalNanos()).isEqualTo(100);
  }

  @Test
  void shouldSortWhatIsOrderedBySender() throws IOException {
    assertThat(read("a,1,0,1;a,2,1000,1001;b,1,500,501;"))
        .map(Beat::client)
        .containsExactly(0, 1, 0);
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
    assertThatThrownBy(() -> trace(content.replace(';', '\n')))
        .isInstanceOf(IOException.class)
        .hasMessage(message);
  }

  private List<Beat> read(String content) throws IOException {
    List<Beat> beats = new ArrayList<>();
    trace(content.replace(';', '\n')).replay(beats::add);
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

  @Test
  void shouldReadAFileInReverseOrder() throws IOException {
    List<Beat> beats = read("a,3,,300;a,2,,200;a,1,,100;a,0,,0;");
    assertThat(beats.get(3).client()).isZero();
    assertThat(beats.get(0).intervalNanos()).isEqualTo(100_000_000L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,3", "a,3,3000,30"})
  void shouldIgnoreALastRowThatIsCutOff(String last) throws IOException {
    assertThat(trace("a,1,1000,1001\na,2,2000,2001\n" + last).notes())
        .containsExactly("The last row is cut off and ignored.");
  }

  @Test
  void shouldTakeEachTimeColumnInItsOwnUnit() throws IOException {
    List<Beat> beats = read("client,sequence,sent_s,arrived_us;a,1,2,2000500;a,2,3,3000700");
    assertThat(beats.get(0).sentNanos()).isEqualTo(2_000_000_000L);
    assertThat(beats.get(0).arrivedNanos()).isEqualTo(2_000_500_000L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", ""})
  void shouldUseArrivalsWhenSendTimesAreUseless(String sent) throws IOException {
    List<Beat> beats = read("a,1,S,100;a,2,S,300;a,4,S,700".replace("S", sent));
    assertThat(beats.get(0).intervalNanos()).isEqualTo(200_000_000L);
    assertThat(beats.get(2).sentNanos()).isEqualTo(beats.get(2).arrivedNanos());
  }

  @Test
  void shouldIgnoreAByteOrderMark() throws IOException {
    assertThat(read("\uFEFFa,1,0,1;a,2,1000,1001").get(1).client()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,1,90000,5;a,2,91000,1008", "a,1,0,3600005;a,2,1000,3601008"})
  void shouldRemoveAClockOffset(String content) throws IOException {
    List<Beat> beats = read(content);
    assertThat(beats.get(0).arrivedNanos() - beats.get(0).sentNanos()).isZero();
    assertThat(beats.get(1).arrivedNanos() - beats.get(1).sentNanos()).isEqualTo(3_000_000L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldReadCompressedFilesAndSayWhenTheyAreCutOff(boolean isXz) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out =
        isXz ? new XZOutputStream(packed, new LZMA2Options(0)) : new GZIPOutputStream(packed)) {
      out.write("a,1,0,1\nb,1,0,2\n".getBytes(StandardCharsets.UTF_8));
    }
    Path file = Files.write(directory.resolve("trace"), packed.toByteArray());
    assertThat(new RecordedTrace(file, TimeUnitOfTrace.MS, 0).clients()).isEqualTo(2);
    Files.write(file, Arrays.copyOf(packed.toByteArray(), packed.size() / 2));
    assertThatThrownBy(() -> new RecordedTrace(file, TimeUnitOfTrace.MS, 0))
        .hasMessageContaining("the compressed file ends too early");
  }

  @Test
  void shouldSayWhatItReadsWhenTheFileIsNoText() throws IOException {
    Path file = Files.write(directory.resolve("trace.zst"), new byte[] {0x28, (byte) 0xB5, 0x2F});
    assertThatThrownBy(() -> new RecordedTrace(file, TimeUnitOfTrace.MS, 0))
        .hasMessage("the file must be UTF-8 text, plain or compressed with gzip or xz");
  }

  @Test
  void shouldRefuseALineWithoutEnd() {
    assertThatThrownBy(() -> trace("a".repeat(TraceLines.LINE_CHARS_MAX + 1)))
        .hasMessage("line 1: must not be longer than 512 characters");
  }
}
