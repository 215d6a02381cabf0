package io.phial.node.ingress.mqtt;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Phial's MQTT topics. {@code phial/beats/{id}} accepts payloads, {@code phial/quiet/{id}} quiet
 * announcements, and {@code phial/gone/{id}} failures. The characters {@code / + # %} in an id are
 * percent-encoded.
 */
final class Topics {
  private static final String OWN = "phial/";
  private static final String BEATS = "phial/beats/";
  private static final String QUIET = "phial/quiet/";
  private static final String GONE = "phial/gone/";
  private static final int TOPIC_CHARACTERS_MAX = 512;

  private Topics() {}

  /** Returns the client id of a beat topic, or null for other topics. */
  static @Nullable String beatOf(String topic) {
    return topic.startsWith(BEATS) ? decoded(topic.substring(BEATS.length())) : null;
  }

  /** Returns the client id of a quiet topic, or null for other topics. */
  static @Nullable String silenceOf(String topic) {
    return topic.startsWith(QUIET) ? decoded(topic.substring(QUIET.length())) : null;
  }

  /** Returns the client id of a failure topic, or null for other topics. */
  static @Nullable String failureOf(String topic) {
    return topic.startsWith(GONE) ? decoded(topic.substring(GONE.length())) : null;
  }

  /** Returns true for topics reserved for Phial. */
  static boolean isOwn(String topic) {
    return topic.startsWith(OWN);
  }

  /** Returns true for a valid topic name. */
  static boolean isTopic(String topic) {
    return !topic.isEmpty()
        && topic.length() <= TOPIC_CHARACTERS_MAX
        && topic.indexOf('+') < 0
        && topic.indexOf('#') < 0
        && topic.indexOf('\0') < 0;
  }

  private static String decoded(String level) {
    try {
      return java.net.URLDecoder.decode(level.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      // Not valid percent-encoding, so use the text literally.
      return level;
    }
  }
}
