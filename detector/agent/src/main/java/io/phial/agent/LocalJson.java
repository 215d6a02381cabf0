package io.phial.agent;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.phial.Endpoint;
import io.phial.client.watch.ClientChange;
import io.phial.client.watch.GroupState;
import io.phial.client.watch.WatchedClient;
import io.phial.client.watch.WatcherStatus;
import java.io.IOException;
import java.io.StringWriter;
import java.util.List;

/** Writes the JSON of the local API. */
final class LocalJson {
  private static final JsonFactory JSON = new JsonFactory();

  /** Writes an object's fields. */
  @FunctionalInterface
  interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  private LocalJson() {}

  static String object(Fields fields) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new IllegalStateException("cannot write JSON to a string", e);
    }
    return text.toString();
  }

  static Fields peers(String group, GroupState state, List<WatchedClient> peers) {
    return json -> {
      json.writeStringField("group", group);
      json.writeBooleanField("stale", state.stale());
      json.writeNumberField("ageMs", state.age().toMillis());
      json.writeBooleanField("partial", state.partial());
      json.writeNumberField("total", state.total());
      json.writeStringField("node", state.node());
      json.writeArrayFieldStart("peers");
      for (WatchedClient peer : peers) {
        json.writeStartObject();
        json.writeStringField("id", peer.id());
        Endpoint address = peer.address();
        if (address != null) {
          json.writeStringField("address", address.host());
          json.writeNumberField("port", address.port());
        }
        json.writeStringField("verdict", peer.verdict().name());
        json.writeStringField("health", peer.health());
        json.writeNumberField("phi", peer.phi());
        json.writeNumberField("silenceMs", peer.silenceMillis());
        if (peer.payload() != null) {
          json.writeStringField("payload", peer.payload());
        }
        json.writeEndObject();
      }
      json.writeEndArray();
    };
  }

  static Fields change(ClientChange change) {
    return json -> {
      json.writeStringField("id", change.id());
      json.writeStringField("from", change.from().name());
      json.writeStringField("to", change.to().name());
      json.writeStringField("reason", change.reason());
      json.writeNumberField("at", change.at().toEpochMilli());
      json.writeBooleanField("partial", change.partial());
      json.writeBooleanField("inferred", change.inferred());
    };
  }

  static Fields status(WatcherStatus status) {
    return json -> {
      json.writeBooleanField("connected", status.connected());
      json.writeStringField("node", status.node());
      json.writeStringField("problem", status.problem());
    };
  }
}
