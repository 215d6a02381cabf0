package io.phial.chaos.security;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.Tickets;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;

/**
 * One way to speak for a client.
 *
 * @param name for reports
 * @param effect recognises a success in the client's status
 * @param send attacks the client with the given id
 */
record Forgery(String name, Predicate<JsonObject> effect, BiConsumer<Wire, String> send) {
  private static final int SECONDS = 30;
  private static final String DISCONNECT = Wire.packet(0xe0, "");

  /** What the holder of a token may do to its own clients. */
  static List<Forgery> withinCeilings(SSLContext tls) {
    Predicate<JsonObject> left = row -> "LEFT".equals(row.getString("verdict"));
    List<Forgery> all =
        new ArrayList<>(
            List.of(
                new Forgery(
                    "TCP gone",
                    row -> row.getString("reason", "").contains("forged"),
                    (wire, id) -> wire.tcp(id, "GONE forged\n")),
                new Forgery("TCP goodbye", left, (wire, id) -> wire.tcp(id, "BYE\n")),
                new Forgery(
                    "HTTP goodbye",
                    left,
                    (wire, id) -> wire.http("DELETE /v1/clients/" + id + "/beat")),
                new Forgery(
                    "WebSocket goodbye",
                    left,
                    (wire, id) -> wire.webSocket(id, SECONDS, "BYE", "")),
                new Forgery("MQTT goodbye", left, (wire, id) -> wire.mqtt(id, SECONDS, DISCONNECT)),
                new Forgery(
                    "UDP goodbye",
                    left,
                    datagram(tls, own -> BeatCodec.goodbye(own.key(), own.session(), 1)))));
    all.addAll(takeovers(77, row -> row.getLong("intervalMs", 0L) == 77_000, tls));
    all.addAll(silences(1_800, tls));
    return all;
  }

  /** What nobody may do. A day is the longest time that every protocol can express. */
  static List<Forgery> beyondCeilings(SSLContext tls) {
    List<Forgery> all = new ArrayList<>(silences(86_400, tls));
    for (int seconds : List.of(86_400, 7 * 86_400)) {
      all.addAll(
          takeovers(
              seconds,
              row ->
                  row.getLong("deadInMs", 0L) > 43_200_000
                      || row.getLong("intervalMs", 0L) > 43_200_000,
              tls));
    }
    return all;
  }

  private static List<Forgery> takeovers(
      int seconds, Predicate<JsonObject> effect, SSLContext tls) {
    String interval = "interval=" + seconds + "s";
    String name = " takeover with " + interval;
    return List.of(
        new Forgery("TCP" + name, effect, (wire, id) -> wire.tcp(id + " " + interval, "")),
        new Forgery("HTTP" + name, effect, (wire, id) -> wire.beat(id, interval)),
        new Forgery(
            "WebSocket" + name, effect, (wire, id) -> wire.webSocket(id, seconds, "HEARTBEAT", "")),
        new Forgery("MQTT" + name, effect, (wire, id) -> wire.mqtt(id, seconds)),
        new Forgery("UDP" + name, effect, (wire, id) -> wire.session(id, seconds, tls)));
  }

  private static List<Forgery> silences(int seconds, SSLContext tls) {
    String time = seconds + "s";
    String quiet = "quiet=" + time;
    Predicate<JsonObject> effect = row -> row.getLong("deadInMs", 0L) > seconds * 900L;
    return List.of(
        new Forgery("TCP " + quiet, effect, (wire, id) -> wire.tcp(id + " " + quiet, "")),
        new Forgery("HTTP " + quiet, effect, (wire, id) -> wire.beat(id, quiet)),
        new Forgery(
            "WebSocket " + quiet,
            effect,
            (wire, id) -> wire.webSocket(id, SECONDS, "QUIET " + time, "")),
        new Forgery(
            "MQTT " + quiet,
            effect,
            (wire, id) ->
                wire.mqtt(
                    id,
                    SECONDS,
                    Wire.packet(
                        0x32,
                        Wire.sized("phial/quiet/" + id.replace("/", "%2F"))
                            + Wire.bytes(0, 1)
                            + time),
                    DISCONNECT)),
        new Forgery(
            "UDP " + quiet,
            effect,
            datagram(
                tls, own -> BeatCodec.announcement(own.key(), own.session(), 1, seconds * 1_000))));
  }

  private static BiConsumer<Wire, String> datagram(
      SSLContext tls, Function<Welcome, byte[]> content) {
    return (wire, id) -> {
      Welcome session = wire.session(id, SECONDS, tls);
      if (session != null) {
        wire.send(Wire.BEATS, Tickets.attach(session.ticket(), content.apply(session)));
      }
    };
  }
}
