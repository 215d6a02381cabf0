package io.phial.node.owner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.Verdict;
import io.phial.common.MalformedFrameException;
import io.phial.core.placement.ViewCodec;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceTiming;
import io.phial.node.ClientEndpoints;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.Json;
import io.phial.protocol.CheckResults;
import io.phial.testkit.Fuzz;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that data from the view store, files and other nodes is either parsed or rejected as
 * documented. A corrupt value must not stop a node.
 */
class StoredBytesFuzzTest {
  private static final ClientRecord RECORD =
      new ClientRecord(
          ShardsFixture.udp("sensor-1"),
          "n1",
          Verdict.ALIVE,
          5,
          new byte[25],
          9,
          0,
          null,
          0,
          0,
          false,
          true,
          7,
          -1,
          0,
          ClientRecord.NO_LOG,
          new SavedChecks(CheckResults.none(1_000).after("503"), 5, 4, 1, true, List.of(3L, 4L)),
          0);

  @Property(tries = 10_000)
  void shouldReadRecordsOfClientsOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid = List.of(ClientRecordCodec.encode(RECORD));
    Fuzz.check(
        new Fuzz(seed).bytes(valid), ClientRecordCodec::decode, MalformedRecordException.class);
    byte[] timings = ServiceTiming.encode(List.of(ServiceTiming.of(RECORD, 4)), 0);
    ServiceTiming.decode(new Fuzz(seed).bytes(List.of(timings)), 0L);
  }

  @Property(tries = 2_000)
  void shouldReadViewsOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid = List.of(ViewCodec.encode(ShardsFixture.view("n1", "n2", "n3")));
    Fuzz.check(new Fuzz(seed).bytes(valid), ViewCodec::decode, MalformedFrameException.class);
  }

  @Property(tries = 10_000)
  void shouldReadQuestionsAndAnswersOfNodesOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of(
            Json.encode(new ClientsQuery(Verdict.DEAD, 10, "a", true)),
            "{\"total\":2,\"partial\":true,\"clients\":[{\"id\":\"a\"}]}".getBytes(UTF_8),
            "{\"id\":\"a\",\"verdict\":\"DEAD\",\"silenceMs\":5}".getBytes(UTF_8),
            "null".getBytes(UTF_8));
    byte[] bytes = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        bytes,
        json -> Json.decode(json, ClientsQuery.class).asLocal(),
        IllegalArgumentException.class);
    Fuzz.check(
        bytes,
        json -> {
          String id = Json.decode(json, ClientJson.class).id();
          Json.encode(id + id.length());
        },
        IllegalArgumentException.class);
    Fuzz.check(
        bytes,
        json -> {
          List<ClientJson> rows = Json.decode(json, ClientsResponse.class).clients();
          Json.encode(rows);
        },
        IllegalArgumentException.class);
  }

  @Property(tries = 10_000)
  void shouldReadEndpointsOfNodesOrRefuseThem(@ForAll long seed) {
    ClientEndpoints reach = new ClientEndpoints("10.0.0.1", 1, 2, 3, 4, 5, 6);
    List<byte[]> valid = List.of(reach.encode().getBytes());
    byte[] bytes = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        bytes, body -> ClientEndpoints.decode(Buffer.buffer(body)), IllegalArgumentException.class);
  }
}
