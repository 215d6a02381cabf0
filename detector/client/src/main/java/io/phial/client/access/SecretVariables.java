package io.phial.client.access;

import java.util.Map;
import java.util.regex.Pattern;

/** Keeps Phial's secrets from a token command. An agent may share its environment with a node. */
public final class SecretVariables {
  private static final Pattern TOKEN = Pattern.compile("PHIAL_(AGENT_)?TOKEN");

  /** The sections of a node's settings that may hold a secret. The node's tests check the list. */
  private static final Pattern SETTING =
      Pattern.compile(
          "PHIAL_(ALERTS|AUTH|CLIENTS|EXPECT|EXPECTATIONS|GOSSIP|MQTT|MUTES|OUTBOUND|PROBE|WEBHOOKS)(_.*)?");

  private SecretVariables() {}

  /** Removes the tokens, and the settings of a node that may hold a secret. */
  public static void removeFrom(Map<String, String> environment) {
    environment
        .keySet()
        .removeIf(name -> TOKEN.matcher(name).matches() || SETTING.matcher(name).matches());
  }
}
