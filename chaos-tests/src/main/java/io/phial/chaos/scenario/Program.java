package io.phial.chaos.scenario;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.JavaCommand;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Event;
import io.phial.harness.Member;
import io.phial.membership.wire.KeyRing;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The failure detector that the nodes of a scenario run. */
sealed interface Program {
  /** Starts one of the nodes, and passes its verdicts to the log. */
  void start(Member member, String id, List<Member> nodes, Playback log) throws IOException;

  /**
   * Phial with its default settings.
   *
   * @param image empty for processes
   */
  record Phial(String image, int zones, String keys) implements Program {
    /** Offsets from a member's first port, which serves HTTP. */
    static final int GOSSIP = 1;

    static final int HAZELCAST = 2;
    static final int BEATS = 3;

    private static final Pattern NODE_VERDICT =
        Pattern.compile(" node verdict id=(\\S+) from=\\w+ to=(\\w+)");

    Phial(String image, int zones) {
      this(image, zones, newKeys());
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

    private static String newKeys() {
      byte[] key = new SecureRandom().generateSeed(KeyRing.CLUSTER_BYTES);
      return KeyRing.of(1, key).withCluster(new byte[KeyRing.CLUSTER_BYTES]).text().strip();
    }

    @Override
    public void start(Member member, String id, List<Member> nodes, Playback log)
        throws IOException {
      member.onOutputAndErrors(line -> read(line, id, log));
      String seeds =
          nodes.stream()
              .map(node -> node.address() + ":" + (node.port() + GOSSIP))
              .collect(Collectors.joining(","));
      List<String> args = new ArrayList<>(List.of("--auth-open", "--print-events", "--id=" + id));
      args.addAll(List.of("--bind=" + member.address(), "--join=" + seeds, "--view=hazelcast"));
      args.add("--http-port=" + member.port());
      args.add("--gossip-port=" + (member.port() + GOSSIP));
      args.add("--hazelcast-port=" + (member.port() + HAZELCAST));
      args.add("--hazelcast-bus-port=0");
      args.add("--udp-port=" + (member.port() + BEATS));
      args.add("--tcp-port=" + (member.port() + BEATS));
      if (zones > 1) {
        args.add("--zone=z" + nodes.indexOf(member) % zones);
      }
      Map<String, String> environment = Map.of("PHIAL_GOSSIP_KEYS", keys);
      if (image.isEmpty()) {
        Path home = Path.of(System.getProperty("java.home"));
        member.start(JavaCommand.node(home, List.of(), args), environment);
      } else {
        args.add(0, "node");
        member.startContainer(image, args, environment);
      }
    }
  }

  /** Any program that follows the adapter protocol of {@code docs/comparison.md}. */
  record Adapter(List<String> command) implements Program {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SUPERVISOR =
        "while \"$@\"; code=$?; [ $code = 3 ]; do :; done; exit $code";
    private static final Map<String, Event.Kind> STATES =
        Map.of("alive", Event.Kind.ALIVE, "suspect", Event.Kind.SUSPECT, "dead", Event.Kind.DEAD);

    @Override
    public void start(Member member, String id, List<Member> nodes, Playback log)
        throws IOException {
      member.onOutput(
          line -> {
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
