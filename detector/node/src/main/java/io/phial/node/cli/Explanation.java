package io.phial.node.cli;

import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;

/** The sentences of {@code phial explain}. */
final class Explanation {
  private Explanation() {}

  /** Returns paragraphs by topic, in reading order. */
  static Map<String, String> of(ClientOrNode subject) {
    Map<String, String> paragraphs = new LinkedHashMap<>();
    String reason = subject.row().text("reason");
    paragraphs.put(
        "why",
        sentence(reason)
            + (reason.contains("phi ")
                ? " Phi measures suspicion: at 3, one healthy heartbeat in 1,000 is this late."
                : ""));
    if (subject.kind() == ClientOrNode.Kind.node) {
      addNode(paragraphs, subject.row(), subject.cluster());
    } else if (subject.row().is("former")) {
      paragraphs.put(
          "next",
          "It has been DEAD since %s, and is no longer listed. It becomes ALIVE if it returns."
              .formatted(subject.row().time("since")));
    } else if (subject.row().text("protocol").equals("probe")) {
      addProbe(paragraphs, subject.row());
    } else {
      addClient(paragraphs, subject.row());
    }
    return paragraphs;
  }

  private static void addClient(Map<String, String> paragraphs, JsonFields client) {
    if (client.has("ejection")) {
      paragraphs.put("ejection", ejection(client.object("ejection")));
    }
    paragraphs.put("next", nextForClient(client));
    if (client.has("deadlineMs")) {
      paragraphs.put("deadline", deadline(client));
    }
    if (client.has("blind")) {
      JsonFields blind = client.object("blind");
      paragraphs.put(
          "blind",
          "DEAD comes %s later, because %s.".formatted(blind.duration("ms"), blind.text("reason")));
    }
    if (!isJob(client) || client.has("deadlineMs")) {
      paragraphs.put(
          "interval",
          (isJob(client) ? "At most %s between runs (%s)." : "One heartbeat every %s (%s).")
              .formatted(client.duration("intervalMs"), client.text("intervalReason")));
    }
    // Only the node that took a job's last report knows its protocol.
    String protocol =
        isJob(client) && !client.has("protocol") ? "" : ClientsCommand.protocol(client);
    paragraphs.put(
        "beats",
        "Node %s monitors this %s%s. It has been silent for %s."
            .formatted(
                client.text("home"),
                isJob(client) ? "job" : "service",
                protocol.isEmpty() ? "" : " over " + protocol,
                client.duration("silenceMs")));
    if (client.has("payload")) {
      paragraphs.put(
          "payload",
          "Received "
              + client.duration("payloadAgeMs")
              + " ago: "
              + client.text("payload").replace("\t", "    "));
    }
    if (client.is("partial")) {
      warn(paragraphs, "a node that is out of reach may know better");
    }
    if (client.has("duplicateAddresses")) {
      warn(
          paragraphs,
          "two senders use this id, so one can hide the other's failure: "
              + client.text("duplicateAddresses"));
    }
  }

  private static String ejection(JsonFields status) {
    String what =
        switch (status.text("state")) {
          case "ejected" -> "Phial has held its pod out of its Service";
          case "kept" -> "Phial has kept its pod in its Service";
          default -> "Phial has left its pod to its own readiness probe";
        };
    return "%s since %s, because %s."
        .formatted(
            what, status.time("since").truncatedTo(ChronoUnit.SECONDS), status.text("reason"));
  }

  private static void addProbe(Map<String, String> paragraphs, JsonFields client) {
    paragraphs.put(
        "next",
        switch (client.text("verdict")) {
          case "DEAD" -> "It becomes ALIVE when a check succeeds.";
          case "LEFT" -> "Phial no longer checks it.";
          default -> "It becomes DEAD when enough checks in a row fail, four by default.";
        });
    paragraphs.put(
        "interval",
        "Node %s checks it every %s."
            .formatted(client.text("home"), client.duration("intervalMs")));
  }

  private static boolean isJob(JsonFields client) {
    return client.text("kind").equals("job");
  }

  private static String deadline(JsonFields client) {
    String deadline = client.duration("deadlineMs");
    String grace = client.duration("graceMs");
    if (isJob(client)) {
      return "%s after its last report, by its schedule and a grace of %s."
          .formatted(deadline, grace);
    }
    return client.has("graceMs")
        ? "%s of silence, by its fixed timeout with a grace of %s.".formatted(deadline, grace)
        : deadline + " of silence, by its own history.";
  }

  private static String nextForClient(JsonFields client) {
    String verdict = client.text("verdict");
    if (verdict.equals("DEAD") && isJob(client)) {
      return "It becomes ALIVE when a run succeeds. It stays listed until then, or until `phial forget`.";
    } else if (verdict.equals("DEAD")) {
      return "It becomes ALIVE if it returns. It stays listed while it is expected or has an"
          + " alert, and at least for clients.dead-retention.";
    } else if (verdict.equals("LEFT")) {
      return "It becomes ALIVE if it returns. Otherwise Phial forgets it after"
          + " clients.dead-retention, unless it is expected.";
    } else if (!client.has("deadInMs")) {
      return "It has no schedule, so only a failed run makes it DEAD.";
    }
    String sign = isJob(client) ? "A successful run" : "One heartbeat";
    String beat = verdict.equals("ALIVE") ? "" : sign + " makes it ALIVE. ";
    if (client.number("deadInMs") < 0) {
      return beat + "Its deadline has passed, so it is about to become DEAD.";
    }
    String suspect = client.duration("suspectInMs");
    return beat
        + "If it stays silent, it becomes "
        + (suspect.isEmpty() ? "" : "SUSPECT in " + suspect + " and ")
        + "DEAD in "
        + client.duration("deadInMs")
        + (client.has("blind") ? ", or later if the monitoring gap goes on." : ".");
  }

  private static void addNode(Map<String, String> paragraphs, JsonFields node, JsonFields cluster) {
    if (node.text("reason").equals("this node")) {
      paragraphs.put("why", "It is the node that answered.");
    }
    paragraphs.put("next", nextForNode(node.text("state")));
    paragraphs.put("beats", contact(node, cluster.text("self")));
    long percent = Math.round(100.0 * node.number("slots") / 4096);
    paragraphs.put("clients", "It monitors about " + percent + " % of the clients.");
    cluster
        .list("problems")
        .forEach(
            problem -> warn(paragraphs, "node " + cluster.text("self") + " reports: " + problem));
  }

  private static String contact(JsonFields node, String self) {
    if (node.text("id").equals(self)) {
      return "This is what the node says of itself. Use --node to ask another node about it.";
    }
    String silence = node.duration("silenceMs");
    String roundTrip = node.duration("roundTripMs");
    return "Node "
        + self
        + (silence.isEmpty()
            ? " has no direct message from it."
            : " got its last message " + silence + " ago.")
        + (roundTrip.isEmpty() ? "" : " The last round trip took " + roundTrip + ".");
  }

  private static String nextForNode(String state) {
    return switch (state) {
      case "ALIVE" ->
          "If it falls silent, it becomes UNREACHABLE after about three missed heartbeats"
              + " (member.interval). A crash is found sooner.";
      case "SUSPECT" ->
          "It becomes UNREACHABLE if most of the nodes that monitor it agree, and ALIVE if one still gets its heartbeats.";
      case "UNREACHABLE" ->
          "It becomes ALIVE when its heartbeats arrive steadily again. It becomes DEAD if it stays silent for"
              + " member.stability, two nodes report it as silent, and a majority of the nodes is reachable.";
      case "DEAD", "LEFT" ->
          "The other nodes take over its clients. It becomes ALIVE if it joins again.";
      default -> "It becomes ALIVE if it joins again.";
    };
  }

  private static void warn(Map<String, String> paragraphs, String warning) {
    paragraphs.merge("warning", sentence(warning), (first, second) -> first + " " + second);
  }

  // A reason may start with the id of a node, whose case must stay.
  private static String sentence(String text) {
    return (text.matches("(?s)\\S+ (still receives|reported this) .*") ? text : capitalized(text))
        + ".";
  }

  static String capitalized(String text) {
    return text.isEmpty() ? "" : Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }
}
