package io.phial.chaos.benchmark.qos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.chaos.benchmark.qos.TraceFile.Row;
import io.phial.node.owner.RecordingWriter;
import io.phial.testkit.Fuzz;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

class TraceFileTest {
  /** Each has one beat, sent at 2 s and arrived at 2.5 s, and one that was lost. */
  static final List<String> SPELLINGS =
      List.of(
          "\"client\",\"sequence\",\"sent_s\",\"arrived_s\"\n\"a\",1,2,2.5\n\"a\",2,3,\n",
          "\"\",\"client\",\"sequence\",\"sent_s\",\"arrived_s\"\n\"1\",\"a\",1,2,2.5\n\"2\",\"a\",2,3,NA\n",
          "Client,Sequence,Sent (s),Arrived (s)\r\na,1,2,2.5\r\na,2,3,\r\n",
          "\uFEFFsep=;\r\nClient;Seq;Sent [sec];Arrived [sec]\r\na;1;2;2,5\r\n;;;\r\na;2;3;\r\n",
          "client\tsequence\tsentMs\tarrived (\u00b5s)\ra\t1\t2000\t2500000\ra\t2\t3000\t\r",
          "arrived_s,sent_s,sequence,client\n2.5,2,1,a\n,3,2,a\n",
          "id,note,client,seq,send time,Arrival time in seconds\n7,\"x,\n\"\"y\"\"\",a,1,2,2.5\n8,,a,2,3,\n",
          "client,sequence,sent_ms,arrived_ms\n\"a\",\"1\",\"2000\",\"2500\"\n\"a\",\"2\",\"3000\",\"\"\n",
          "c,n,sentus,arrivedseconds\na,1,2000000,2.5\na,2,3000000,\n",
          "a;1;2000,0;2500,0\na;2;3000;\n",
          " \"a\" , 1 , 2000 , \"2500\" \na,2,3000,\n");

  @TempDir Path directory;

  private List<Row> read(String content) throws IOException {
    return read(content.getBytes(UTF_8));
  }

  private List<Row> read(byte[] content) throws IOException {
    List<Row> rows = new ArrayList<>();
    new TraceFile(MILLISECONDS)
        .read(Files.write(directory.resolve("trace"), content), Long.MAX_VALUE, rows::add);
    return rows;
  }

  @ParameterizedTest
  @FieldSource("SPELLINGS")
  void shouldReadAFileAsOtherProgramsSaveIt(String content) throws IOException {
    assertThat(read(content))
        .extracting(Row::client, Row::sequence, Row::sent, Row::arrived)
        .containsExactly(
            tuple("a", 1L, 2_000_000_000L, 2_500_000_000L), tuple("a", 2L, 3_000_000_000L, null));
  }

  @Test
  void shouldNeedNoColumnOfSendTimes() throws IOException {
    assertThat(read("client,sequence,arrived_s\na,1,2\n"))
        .containsExactly(new Row(2, "a", 1, null, 2_000_000_000L));
  }

  @Test
  void shouldReadTheUnquotedIdsOfEarlierNodes() throws IOException {
    List<String> ids =
        List.of("\"q", "q\"", "\"q\"", "q", "\"q\"x", "=1+1", "a;b;c;d;e", "%23a%2Cb");
    StringBuilder file = new StringBuilder("client,sequence,sent_ms,arrived_ms\n");
    ids.forEach(id -> file.append(id).append(",0,,1799490000000.125\n"));

    assertThat(read(file.toString())).extracting(Row::client).isEqualTo(ids);
  }

  @Test
  void shouldKeepTheClientsOfANodeApart() throws IOException {
    List<String> ids =
        List.of("\"q", "q", "\"q\"", "a,b", "\"a,b\"", "#a", "=1", "'=1", "a;b", "a,1,,2");
    RecordingWriter csv = new RecordingWriter();
    StringBuilder file = new StringBuilder(csv.header("ms"));
    for (String sequence : List.of("0", "1")) {
      ids.forEach(id -> file.append(csv.row(id, sequence, "", "1.000")));
    }

    List<String> clients = read(file.toString()).stream().map(Row::client).toList();

    assertThat(clients.subList(0, ids.size()))
        .doesNotHaveDuplicates()
        .isEqualTo(clients.subList(ids.size(), clients.size()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          client,sequence,sent,Arrived (min)        | line 1: the unit of a time must be ns, us, ms or s, was 'Arrived (min)'
          client,sequence,sent,arrived (Sekunden)   | line 1: the unit of a time must be
          client,sequence,sent,arrived_hours        | line 1: the unit of a time must be
          client,sequence,a,b,c                     | line 1: the header must have one column 'arrived', has none
          client,seq,arrived_s,arrived_ms,x         | line 1: the header must have one column 'arrived', has [arrived_s, arrived_ms]
          client,seq,arrived/a,1,2,3/               | line 2: must have 3 fields
          a,1,2,3/"b,1,2,3/c,1,2,3/                 | line 2: a cell that starts with a quote must end with one
          a,1,2,3/"b/c",1,2,3/d,x,2,3/              | line 4: sequence must be a whole number
          """)
  void shouldNameTheLineAndTheCause(String content, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(content.replace('/', '\n')))
        .withMessageStartingWith(message);
  }

  @Test
  void shouldReadOrRefuseAnyBytes() {
    List<byte[]> valid = SPELLINGS.stream().map(text -> text.getBytes(UTF_8)).toList();
    Fuzz fuzz = new Fuzz(1);
    Stream.generate(() -> fuzz.bytes(valid))
        .limit(5_000)
        .forEach(bytes -> Fuzz.check(bytes, this::read, IllegalArgumentException.class));
  }
}
