package io.phial.node.cli;

import java.util.LinkedHashMap;
import java.util.Map;

/** The sentences of {@code phial explain}. */
final class Explanation {
  private Explanation() {}

  /** Returns paragraphs by topic, in reading order. */
  static Map<String, String> of(Subject subject) {
    Map<String, String> paragraphs = new LinkedHashMap<>();
    String reason = subject.row().text("reason");
    paragraphs.put(
        "why",
        sentence(reason)
            + (reason.contains("phi ")
                ? " Phi measures suspicion: at 3, one healthy beat in 1,000 is this late."
                : ""));
    if (subject.kind() == Subject.Kind.node) {
      addNode(paragraphs, subject.row(), subject.cluster());
    } else {
      addClient(paragraphs, subject.row());
    }
    return paragraphs;
  }

  private static void addClient(Map<String, String> paragraphs, Fields client) {
    paragraphs.put("next", nextForClient(client));
    paragraphs.put(
        "interval",
        (client.text("intervalReason").startsWith("cron ")
                ? "At most %s between runs (%s)."
                : "One beat every %s (%s).")
            .formatted(client.duration("intervalMs"), client.text("intervalReason")));
    paragraphs.put(
        "beats",
        "Node %s monitors it%s. It has been silent for %s."
            .formatted(
                client.text("home"),
                // Only the node that took a job's last report knows its protocol.
                client.has("graceMs") && !client.has("protocol")
                    ? ""
                    : " over " + ClientsCommand.protocol(client),
                client.duration("silenceMs")));
    if (client.has("payload")) {
      paragraphs.put(
          "payload",
          "Received " + client.duration("payloadAgeMs") + " ago: " + client.text("payload"));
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

  private static String nextForClient(Fields client) {
    String verdict = client.text("verdict");
    if (verdict.equals("DEAD") || verdict.equals("LEFT")) {
      return "It becomes ALIVE "
          + (client.has("graceMs") ? "when a run succeeds" : "if it returns")
          + ". Otherwise Phial forgets it after clients.dead-retention."
          + " A DEAD job stays for 30 days, and an expected client until `phial forget`.";
    }
    String beat = verdict.equals("ALIVE") ? "" : "One beat makes it ALIVE. ";
    if (client.number("deadInMs") < 0) {
      return beat
          + "Its deadline has passed, but the node postpones DEAD while the silence may"
          + " have another cause, such as a network failure.";
    }
    String suspect = client.duration("suspectInMs");
    return beat
        + "If it stays silent, it becomes "
        + (suspect.isEmpty() ? "" : "SUSPECT in " + suspect + " and ")
        + "DEAD in "
        + client.duration("deadInMs")
        + ".";
  }

  private static void addNode(Map<String, String> paragraphs, Fields node, Fields cluster) {
    if (node.text("reason").equals("this node")) {
      paragraphs.put("why", "It is the node that answered.");
    }
    paragraphs.put("next", nextForNode(node.text("state")));
    paragraphs.put("beats", contact(node, cluster.text("self")));
    paragraphs.put(
        "clients",
        "It owns " + node.text("slots") + " of the 4096 slots that clients are spread over.");
    cluster
        .list("problems")
        .forEach(
            problem -> warn(paragraphs, "node " + cluster.text("self") + " reports: " + problem));
  }

  private static String contact(Fields node, String self) {
    if (node.text("id").equals(self)) {
      return "This is the node's own view. Use --node to ask another node about it.";
    }
    String silence = node.duration("silenceMs");
    String roundTrip = node.duration("roundTripMs");
    return "Node "
        + self
        + (silence.isEmpty()
            ? " has no direct message from it."
            : " last heard it " + silence + " ago.")
        + (roundTrip.isEmpty() ? "" : " The last round trip took " + roundTrip + ".");
  }

  private static String nextForNode(String state) {
    return switch (state) {
      case "ALIVE" ->
          "If it falls silent, it becomes UNREACHABLE after about three missed beats"
              + " (member.interval). A crash is found sooner.";
      case "SUSPECT" ->
          "It becomes UNREACHABLE if most of its observers agree, and ALIVE if one still hears it.";
      case "UNREACHABLE" ->
          "It becomes ALIVE when its beats arrive steadily again. It becomes DEAD if it stays silent for"
              + " member.stability, two observers accuse it, and a majority of the nodes is reachable.";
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
