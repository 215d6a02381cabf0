package io.phial.chaos.scenario;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.NodeLauncher;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Event;
import io.phial.harness.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The failure detector that the nodes of a scenario run. */
sealed interface DetectorUnderTest {
  /** Starts one of the nodes, and passes its verdicts to the log. */
  void start(Member member, String id, List<Member> nodes, Playback log) throws IOException;

  /**
   * Phial with its default settings.
   *
   * @param image empty for processes
   */
  record Phial(String image, int zones, NodeLauncher launcher) implements DetectorUnderTest {
    private static final Pattern NODE_VERDICT =
        Pattern.compile(" node verdict id=(\\S+) from=\\w+ to=(\\w+)");

    Phial(String image, int zones) {
      this(image, zones, new NodeLauncher(List.of()));
    }

    /** The printed events are those of the whole cluster. Only the log has a node's own opinion. */
    private static void read(String line, String observer, Playback log) {
      Matcher own = NODE_VERDICT.matcher(line);
      if (own.find()) {
        log.addState(observer, own.group(1), own.group(2));
        return;
      }
      VerdictEvent event = VerdictEvent.parse(line).orElse(null);
      if (event == null || !event.kind().equals(VerdictEvent.CLIENT)) {
        return;
      }
      if (event.to().equals("DEAD") && line.contains("\"partial\":true")) {
        log.addPartialDeath(observer, event.id());
      } else {
        log.addState(observer, event.id(), event.to());
      }
    }

    @Override
    public void start(Member member, String id, List<Member> nodes, Playback log)
        throws IOException {
      member.onOutputAndErrors(line -> read(line, id, log));
      List<String> settings = new ArrayList<>(List.of("auth.open=true", "node.id=" + id));
      if (zones > 1) {
        settings.add("node.zone=z" + nodes.indexOf(member) % zones);
      }
      if (image.isEmpty()) {
        launcher.start(member, nodes, settings);
      } else {
        launcher.startContainer(image, member, nodes, settings);
      }
    }
  }

  /** Any program that follows the adapter protocol of {@code docs/contributing/benchmarks.md}. */
  record Adapter(List<String> command) implements DetectorUnderTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SUPERVISOR =
        "while \"$@\"; code=$?; [ $code = 3 ]; do :; done; exit $code";
    private static final Map<String, Event.Kind> STATES =
        Map.of("alive", Event.Kind.ALIVE, "suspect", Event.Kind.SUSPECT, "dead", Event.Kind.DEAD);

    @Override
    public void start(Member member, String id, List<Member> nodes, Playback log)
        throws IOException {
      member.onOutput(line -> {
        try {
          JsonNode verdict = JSON.readTree(line);
          Event.Kind kind = STATES.get(verdict.path("state").asText());
          if (kind != null) {
            log.add(id, verdict.path("member").asText(), kind);
          }
        } catch (JsonProcessingException e) {
          // Other output only goes to the member's log.
        }
      });
      List<String> all = new ArrayList<>(List.of("sh", "-c", SUPERVISOR, "sh"));
      all.addAll(command);
      all.add(id);
      nodes.forEach(node -> all.add(node.name() + "=" + node.address() + ":" + node.port()));
      member.start(all);
    }
  }
}
