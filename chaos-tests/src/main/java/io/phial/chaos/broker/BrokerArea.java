package io.phial.chaos.broker;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.SingleScriptArea;
import io.phial.chaos.job.Steps;
import java.util.List;

/** Measures the broker connector with three nodes, Mosquitto, its bridge and its subscribers. */
public final class BrokerArea implements SingleScriptArea {
  private static final String NAME = "broker";

  static final Claim SILENT =
      millis(
          "delay of DEAD for a killed device, relative to a UDP client with the same interval",
          1_000);
  static final Claim WILL =
      millis("killed device with a last will declared DEAD on all nodes", 5_000);
  static final Claim TAKEOVER =
      millis("another node connects to the broker after the connected node is killed", 10_000);
  static final Claim TAKEOVER_FALSE =
      zero("healthy devices declared DEAD after the connected node is killed", "devices");
  static final Claim AWAY =
      zero(
          "healthy devices not UNKNOWN, with the broker as the reason, while it is away",
          "devices");
  static final Claim RESTART_FALSE =
      zero("healthy devices declared DEAD during and after a restart of the broker", "devices");
  static final Claim WRONG =
      zero("healthy or killed devices with the wrong verdict after both faults", "devices");
  static final Claim DIRECT =
      zero("statuses at a mosquitto_sub that differ from the API 5 s after a change", "clients");
  static final Claim BRIDGED =
      zero(
          "statuses behind a connected bridge that differ from the API 5 s after a change",
          "clients");
  static final Claim LATE =
      zero(
          "statuses that differ from the API at a late mosquitto_sub, direct or bridged",
          "clients");

  private static Claim millis(String text, int bound) {
    return new Claim(NAME, text, Bound.atMost(bound), "ms");
  }

  private static Claim zero(String text, String unit) {
    return new Claim(NAME, text, Bound.exactly(0), unit);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String description() {
    return "1,000 devices that publish through Mosquitto every 10 s (quick: 100, every second)";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    return List.of(
        SILENT, WILL, TAKEOVER, TAKEOVER_FALSE, AWAY, RESTART_FALSE, WRONG, DIRECT, BRIDGED, LATE);
  }

  @Override
  public Steps.Body script(boolean quick, long seed) {
    return sheet -> {
      try (BrokerScript script = new BrokerScript(quick, seed, sheet)) {
        script.play();
      }
    };
  }
}
