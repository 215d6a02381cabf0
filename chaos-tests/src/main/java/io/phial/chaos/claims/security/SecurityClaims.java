package io.phial.chaos.claims.security;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.phial.chaos.claims.LoggedProcess;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Event;
import io.phial.harness.NetLab;
import io.phial.harness.Poll;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Attacks three protected nodes and rotates their keys. Harm is judged by what the nodes and the
 * clients print, not by the replies to the attacker.
 */
@ClaimSuite
class SecurityClaims {
  private static final int SILENCED = 10;
  private static final String SECRET_CHANGES = "phial_clients_secret_reloads_total.*\"changed";

  private final Set<String> silenced = new HashSet<>();
  private final List<Event> faults = new ArrayList<>();

  @Test
  @Tag("security")
  void shouldWithstandAttacksAndRotateKeys(Claims claims, @TempDir Path files) throws Exception {
    measure(claims, files, 100, 2_000);
  }

  @Test
  @Tag("flood")
  @Tag(ClaimSuite.CAPACITY)
  @Tag(ClaimSuite.SLOW)
  void shouldWithstandAFloodAndRotateKeys(Claims claims, @TempDir Path files) throws Exception {
    measure(claims, files, 1_000, 100_000);
  }

  private void measure(Claims claims, Path files, int clientsPerProtocol, int inventedIds)
      throws Exception {
    NetLab.obstacle().ifPresent(Assumptions::abort);
    LoggedProcess.assumeInstalled("curl");
    silenced.clear();
    faults.clear();
    try (AttackLab lab = new AttackLab(files)) {
      lab.start(clientsPerProtocol);
      addTimeline(claims, lab);
      // The first step of the rotation takes effect during the attacks, which saves time.
      lab.keys.accept(KeyFiles.OLD, KeyFiles.NEW);
      assertAll(
          () -> attack(claims, lab, inventedIds),
          () -> rotateKeys(claims, lab, clientsPerProtocol * AttackLab.PROTOCOLS.size()));
    }
  }

  private void attack(Claims claims, AttackLab lab, int inventedIds) throws Exception {
    long begun = begin("attacks");
    List<Long> registrations = registrations(lab);
    List<String> found = new ArrayList<>(lab.attack("control"));
    found.addAll(lab.attack("intrude"));
    found.addAll(lab.attack("join " + lab.attackerHost.address()));
    silence(lab);
    found.addAll(lab.attack("flood 0 " + inventedIds));
    Poll.until(Duration.ofMinutes(1), () -> silenced.stream().allMatch(id -> isNowDead(lab, id)));
    matching(found, "note").forEach(claims::note);
    List<String> hidden = silenced.stream().filter(id -> !isNowDead(lab, id)).toList();
    claims.none("deaths of others that an attack hid", "clients", hidden);
    claims.none(
        "attacks that passed rights, limits, origin checks or the nodes' keys",
        "attacks",
        matching(found, "breach"));
    assertEquals(List.of(), matching(found, "control"), "attacks that fail even with the rights");
    String beat = "/v1/clients/bank/new-NODE/beat?interval=10m";
    claims.none(
        String.format(
            Locale.ROOT, "nodes that refuse other tenants after %,d invented ids", inventedIds),
        "nodes",
        lab.failures(lab.keys.read("bank.token"), "PUT", beat));
    claims.none(
        "other clients falsely DEAD, LEFT or unregistered under attack",
        "events",
        falseVerdicts(claims, lab, begun) + registeredAgain(claims, lab, registrations));
  }

  private static List<Long> registrations(AttackLab lab) {
    return AttackLab.PROTOCOLS.stream()
        .map(name -> lab.program(name).count("registrations"))
        .toList();
  }

  /** Counts the registrations since {@code before}, and notes which fleets needed them. */
  private static long registeredAgain(Claims claims, AttackLab lab, List<Long> before) {
    List<Long> now = registrations(lab);
    long sum = 0;
    for (int i = 0; i < now.size(); i++) {
      long added = now.get(i) - before.get(i);
      if (added != 0) {
        String name = AttackLab.PROTOCOLS.get(i);
        claims.note(added + " new registrations over " + name + "; " + lab.program(name).delays());
      }
      sum += added;
    }
    return sum;
  }

  private static List<String> matching(List<String> lines, String prefix) {
    return lines.stream().filter(line -> line.startsWith(prefix)).toList();
  }

  private void silence(AttackLab lab) {
    lab.program("udp").process().tell("abandon 0 " + SILENCED);
    long now = System.currentTimeMillis();
    for (int i = 0; i < SILENCED; i++) {
      silenced.add("bank/udp-" + i);
      faults.add(new Event(now, Event.Kind.FAULT, "bank/udp-" + i, "falls silent"));
    }
  }

  private static boolean isNowDead(AttackLab lab, String id) {
    return lab.verdicts.stream()
        .filter(event -> event.id().equals(id))
        .max(Comparator.comparingLong(VerdictEvent::atMillis).thenComparing(SecurityClaims::isDead))
        .filter(SecurityClaims::isDead)
        .isPresent();
  }

  private static boolean isDead(VerdictEvent event) {
    return event.to().equals("DEAD");
  }

  /** Follows the guide on rotating keys, for all four kinds at once. */
  private void rotateKeys(Claims claims, AttackLab lab, int clients) throws Exception {
    long begun = begin("key rotation");
    long connections = connections(lab);
    long registered = lab.sum("registered");
    String token = lab.keys.token(KeyFiles.NEW, "bank", "bank/");
    lab.await("the new signing key", () -> lab.failures(token, "GET", "/v1/nodes") == 0);
    lab.awaitMetric("phial_gossip_keys", 2);
    lab.awaitMetric("phial_clients_secrets", 2);
    List<Double> reloads = lab.metric(SECRET_CHANGES);
    lab.keys.accept(KeyFiles.NEW, KeyFiles.OLD);
    lab.awaitMetric("phial_gossip_key_used", KeyFiles.NEW + 1);
    lab.awaitMetric("phial_cluster_values_old_key", 0);
    lab.awaitMetric(SECRET_CHANGES, (node, count) -> count > reloads.get(node));
    lab.await(
        "new keys at all datagram clients",
        () -> {
          List<Double> before = lab.metric("phial_ingress_old_key_total");
          Thread.sleep(3_000);
          // A node counts nothing if its clients have moved to other nodes.
          return Collections.max(before) > 0
              && Collections.min(before) >= 0
              && before.equals(lab.metric("phial_ingress_old_key_total"));
        });
    lab.keys.accept(KeyFiles.NEW);
    lab.awaitMetric("phial_gossip_keys", 1);
    Poll.until(Duration.ofMinutes(1), () -> lab.oldKeys("works").isEmpty());
    claims.none(
        "keys, certificates and secrets that work after their rotation",
        "keys",
        lab.oldKeys("works"));
    // Every client beats once more, so one that was locked out loses its registration.
    Thread.sleep(11_000);
    // Each TCP, WebSocket and MQTT client connects again once, when its token's key is retired.
    long connected = 3L * clients / AttackLab.PROTOCOLS.size();
    long lost =
        Math.max(0, connections(lab) - connections - connected)
            + Math.max(0, registered - lab.sum("registered"));
    claims.none(
        String.format(
            Locale.ROOT,
            "of %,d clients, falsely DEAD, LEFT or unregistered while all keys rotate",
            clients),
        "events",
        falseVerdicts(claims, lab, begun) + lost);
  }

  /** Leaves out datagram clients, because they register again to fetch their new keys. */
  private static long connections(AttackLab lab) {
    return AttackLab.PROTOCOLS.stream()
        .filter(protocol -> !protocol.equals("udp"))
        .mapToLong(protocol -> lab.program(protocol).count("registrations"))
        .sum();
  }

  /** Ignores SUSPECT verdicts, because some are expected at the promised rate of mistakes. */
  private long falseVerdicts(Claims claims, AttackLab lab, long since) {
    List<VerdictEvent> wrong =
        lab.verdicts.stream()
            .filter(e -> e.atMillis() >= since)
            .filter(e ->
                e.to().equals("LEFT")
                    || e.id().contains("invented")
                    || (isDead(e) && !silenced.contains(e.id())))
            .toList();
    wrong.stream().limit(10).forEach(event -> claims.note(event.toString()));
    return wrong.size();
  }

  /** Marks the start of a phase on the timeline, and returns the current time. */
  private long begin(String what) {
    long now = System.currentTimeMillis();
    faults.add(new Event(now, Event.Kind.FAULT, "cluster", what));
    return now;
  }

  private void addTimeline(Claims claims, AttackLab lab) {
    long now = System.currentTimeMillis();
    claims.timeline(() ->
        Stream.concat(
                faults.stream(),
                lab.verdicts.stream().filter(e -> e.atMillis() >= now).map(SecurityClaims::event))
            .toList());
  }

  private static Event event(VerdictEvent verdict) {
    Event.Kind kind =
        switch (verdict.to()) {
          case "ALIVE" -> Event.Kind.ALIVE;
          case "DEAD", "LEFT" -> Event.Kind.DEAD;
          default -> Event.Kind.SUSPECT;
        };
    return new Event(verdict.atMillis(), kind, verdict.id(), verdict.reason());
  }
}
