package io.phial.chaos.claims.security;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * One way to impersonate a client.
 *
 * @param name for reports
 * @param effect recognises a success in the client's status
 * @param send attacks the client with the given id
 */
record Forgery(String name, Predicate<JsonObject> effect, BiConsumer<RawClients, String> send) {
  private static final int DAY_SECONDS = 86_400;

  /** What the holder of a token may do to its own clients. */
  static List<Forgery> withinCeilings() {
    Predicate<JsonObject> gone = row -> row.getString("reason", "").contains("forged");
    Predicate<JsonObject> left = row -> "LEFT".equals(row.getString("verdict"));
    List<Forgery> all = new ArrayList<>();
    all.add(new Forgery("tcp gone", gone, (wire, id) -> wire.tcp(id, "GONE forged\n")));
    for (String protocol : AttackLab.PROTOCOLS) {
      all.add(new Forgery(protocol + " goodbye", left, (wire, id) -> wire.goodbye(protocol, id)));
      all.add(takeover(protocol, 77, row -> row.getLong("intervalMs", 0L) == 77_000));
      all.add(silence(protocol, 1_800));
    }
    return all;
  }

  /** What nobody may do. A day is the longest time that every protocol can express. */
  static List<Forgery> beyondCeilings() {
    Predicate<JsonObject> hidden =
        row -> Math.max(row.getLong("deadInMs", 0L), row.getLong("intervalMs", 0L)) > 43_200_000;
    List<Forgery> all = new ArrayList<>();
    for (String protocol : AttackLab.PROTOCOLS) {
      all.add(silence(protocol, DAY_SECONDS));
      all.add(takeover(protocol, DAY_SECONDS, hidden));
      all.add(takeover(protocol, 7 * DAY_SECONDS, hidden));
    }
    return all;
  }

  private static Forgery takeover(String protocol, int seconds, Predicate<JsonObject> effect) {
    String name = protocol + " takeover with interval=" + seconds + "s";
    return new Forgery(name, effect, (wire, id) -> wire.register(protocol, id, seconds));
  }

  private static Forgery silence(String protocol, int seconds) {
    return new Forgery(
        protocol + " quiet=" + seconds + "s",
        row -> row.getLong("deadInMs", 0L) > seconds * 900L,
        (wire, id) -> wire.quiet(protocol, id, seconds));
  }
}
