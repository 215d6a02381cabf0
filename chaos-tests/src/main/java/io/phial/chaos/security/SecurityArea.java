package io.phial.chaos.security;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.clients.Storm;
import io.phial.chaos.clients.StormClaims;
import io.phial.chaos.job.Sheet;
import io.phial.chaos.job.Steps;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Attacks three protected nodes, rotates their keys and repeats the storm with access control. */
public final class SecurityArea implements Area {
  private static final String NAME = "security";

  static final Claim HARMED =
      zero(
          "false DEAD or LEFT verdicts and lost registrations of others under attack, with no token and with a shop/ token",
          "events");
  static final Claim HIDDEN = zero("deaths of others that an attack hid", "clients");
  static final Claim BREACHES =
      zero(
          "attacks that read foreign ids, passed a ceiling, came from a foreign page or entered a port between nodes",
          "attacks");
  static final Claim CONTROLS =
      zero("control attacks with a shop/ token that had no effect on shop/ clients", "attacks");
  static final Claim SHUT_OUT =
      zero(
          "nodes that refuse another tenant's new client after an attack with invented ids (100,000 at 300/s, half of them under shop/; quick: 1,000)",
          "nodes");
  static final Claim SLOWED =
      new Claim(
          NAME,
          "extra time to declare a silent bystander DEAD under attack",
          Bound.atMost(1_000),
          "ms");
  static final Claim DISTURBED =
      zero(
          "false DEAD or LEFT verdicts and lost registrations during the rotation of all keys under 5,000 clients of five protocols (quick: 100)",
          "events");
  static final Claim STALE =
      zero(
          "old signing keys, certificates, client secrets and gossip keys that work after their rotation",
          "keys");
  static final List<Claim> ROTATION = List.of(DISTURBED, STALE);
  private static final StormClaims STORM = new StormClaims(NAME, ", with access control");

  private static Claim zero(String text, String unit) {
    return new Claim(NAME, text, Bound.exactly(0), unit);
  }

  static List<Claim> attacks(Plan plan) {
    return plan.quick()
        ? List.of(HARMED, HIDDEN, BREACHES, CONTROLS, SHUT_OUT)
        : List.of(HARMED, HIDDEN, BREACHES, CONTROLS, SHUT_OUT, SLOWED);
  }

  private static List<Claim> inLab(Plan plan) {
    return Stream.concat(attacks(plan).stream(), ROTATION.stream()).toList();
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String description() {
    return "attacks and key rotation on three protected nodes (needs root, curl and openssl)";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    return plan.quick()
        ? inLab(plan)
        : Stream.concat(inLab(plan).stream(), STORM.all().stream()).toList();
  }

  @Override
  public Duration limit(Plan plan) {
    return Duration.ofMinutes(plan.quick() ? 10 : 40).multipliedBy(plan.runs());
  }

  @Override
  public void measure(Plan plan, Ledger ledger) throws InterruptedException {
    Steps.runs(
        this,
        plan,
        ledger,
        (steps, seed) -> {
          for (List<Claim> claims :
              plan.quick() ? List.of(inLab(plan)) : List.of(attacks(plan), ROTATION)) {
            steps.script(claims, sheet -> SecurityScript.measure(plan, claims, sheet));
          }
          if (!plan.quick()) {
            steps.script(STORM.all(), sheet -> storm(seed, sheet));
          }
        });
  }

  private static void storm(long seed, Sheet sheet) throws Exception {
    try (KeyFiles keys = new KeyFiles()) {
      keys.accept(KeyFiles.OLD);
      keys.write(
          "storm.token",
          IntStream.range(0, StormClaims.TCP_CLIENTS)
              .mapToObj(i -> keys.token(KeyFiles.OLD, "client-" + i, "*"))
              .collect(Collectors.joining("\n")));
      keys.write("fleet.token", keys.token(KeyFiles.OLD, "fleet", "*"));
      new Storm(
              seed,
              STORM,
              new Storm.Access(
                  keys.path("jwks.json"), keys.path("fleet.token"), keys.path("storm.token")))
          .measure(sheet);
    }
  }
}
