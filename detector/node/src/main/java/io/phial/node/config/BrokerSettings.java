package io.phial.node.config;

import io.phial.Endpoint;
import io.phial.common.Secret;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the connector to an MQTT broker. Immutable.
 *
 * @param url {@code mqtt://host[:port]} or {@code mqtts://host[:port]}
 * @param username empty for none
 * @param password UTF-8; empty for none
 * @param caFile PEM file of trusted certificates; empty for those of the JVM
 * @param topics topics whose messages are beats
 * @param willTopics topics of last wills
 * @param ignoredTopics topics that say nothing about a client
 * @param prefix put before each id from the broker; empty only on an open node
 * @param published prefixes of the ids whose verdicts go to the broker
 * @param publishesOnlyDevices true if no prefix tells the broker's devices from other clients
 */
public record BrokerSettings(
    String url,
    String username,
    Secret password,
    String caFile,
    List<TopicPattern> topics,
    List<TopicPattern> willTopics,
    List<TopicPattern> ignoredTopics,
    String prefix,
    List<String> published,
    boolean publishesOnlyDevices) {
  private static final String TLS = "mqtts://";

  /** Whether the connection uses TLS. */
  public boolean isTls() {
    return url.startsWith(TLS);
  }

  /** Returns the broker's host and port. */
  public Endpoint address() {
    return addressOf(url);
  }

  static Endpoint addressOf(String url) {
    ValueTypes.require(url.matches("mqtts?://[^/@?#\\s]+/?"));
    String host = url.split("/", -1)[2];
    int port = url.startsWith(TLS) ? 8883 : 1883;
    return Endpoint.parse(host.matches(".*:[^\\]]*") ? host : host + ":" + port);
  }

  /** Returns null if no broker is configured. Reports contradictions to the rules. */
  static @Nullable BrokerSettings read(ConfigRules rules) {
    String url = rules.of(Settings.BROKER_URL);
    List<TopicPattern> topics = rules.of(Settings.BROKER_TOPICS);
    List<TopicPattern> wills = rules.of(Settings.BROKER_WILL_TOPICS);

    if (topics.isEmpty() && !wills.isEmpty()) {
      rules.violated(Settings.BROKER_TOPICS, "set when mqtt.broker.will-topics is given");
    }
    if (url.isEmpty()) {
      if (!topics.isEmpty()) {
        rules.violated(Settings.BROKER_URL, "set to use mqtt.broker.topics");
      }
      return null;
    }
    String username = rules.of(Settings.BROKER_USERNAME);
    Secret password = readPassword(rules);
    if (username.isEmpty() && !password.isEmpty()) {
      rules.violated(Settings.BROKER_USERNAME, "set when a password is given");
    }
    String caFile = rules.of(Settings.BROKER_CA_FILE);
    if (!caFile.isEmpty() && !url.startsWith(TLS)) {
      rules.violated(Settings.BROKER_URL, "an mqtts:// address when mqtt.broker.ca-file is given");
    } else if (!caFile.isEmpty() && !Files.isReadable(Path.of(caFile))) {
      rules.unusableFile(Settings.BROKER_CA_FILE, "a readable PEM file");
    }
    String prefix = rules.of(Settings.BROKER_PREFIX);
    prefix = prefix.isEmpty() && AuthSettings.read(rules).isEnabled() ? "mqtt/" : prefix;
    List<String> published = rules.of(Settings.BROKER_PUBLISH);
    return new BrokerSettings(
        url,
        username,
        password,
        caFile,
        topics,
        wills,
        rules.of(Settings.BROKER_IGNORE_TOPICS),
        prefix,
        published.isEmpty() ? List.of(prefix + "*") : published,
        // A broker without topics is there only to get the verdicts of other clients.
        published.isEmpty() && prefix.isEmpty() && !topics.isEmpty());
  }

  private static Secret readPassword(ConfigRules rules) {
    Secret given = rules.of(Settings.BROKER_PASSWORD);
    String file = rules.of(Settings.BROKER_PASSWORD_FILE);
    if (file.isEmpty()) {
      return given;
    }
    if (!given.isEmpty()) {
      rules.violated(Settings.BROKER_PASSWORD_FILE, "empty when mqtt.broker.password is given");
    }
    Secret password = Secret.of(PrivateFiles.read(file).text().lines().findFirst().orElse(""));
    if (password.isEmpty() || password.bytes().length > 4096) {
      rules.unusableFile(
          Settings.BROKER_PASSWORD_FILE, "a readable text file of at most 4096 bytes");
    }
    return password;
  }
}
