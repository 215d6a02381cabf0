package io.phial.node.config;

import java.util.List;
import java.util.Locale;

/**
 * One setting: its name in files, flags, environment name, bound, default and help. It does not
 * change after its declaration.
 *
 * @param <T> the value
 */
public final class Setting<T> {
  private final String name;
  private final ValueType<T> kind;
  private final String defaultText;
  private boolean secret;
  private String alias = "";
  private String help = "";

  Setting(String name, ValueType<T> kind, String defaultText) {
    this.name = name;
    this.kind = kind;
    this.defaultText = defaultText;
  }

  Setting<T> secret() {
    secret = true;
    return this;
  }

  Setting<T> alias(String flag) {
    alias = flag;
    return this;
  }

  Setting<T> help(String text) {
    help = text;
    return this;
  }

  /** One sentence that says what it is, then the trade-off. In Markdown. */
  public String help() {
    return help;
  }

  /** Its flags, such as {@code --gossip-port}. A secret has none: other users can read flags. */
  public List<String> flags() {
    if (secret) {
      return List.of();
    }
    String flag = "--" + name.replace('.', '-');
    return alias.isEmpty() ? List.of(flag) : List.of(alias, flag);
  }

  /** Its name in files, messages and after {@code --set}: {@code gossip.port}. */
  public String name() {
    return name;
  }

  /** Its name in the environment: {@code PHIAL_GOSSIP_PORT}. */
  public String environmentName() {
    return Settings.ENVIRONMENT_PREFIX
        + name.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /** The default as one would write it in a file; empty when there is none. */
  public String defaultText() {
    return defaultText;
  }

  /** Completes the sentence "the option must be …". */
  public String bound() {
    return kind.bound();
  }

  /** True when its value is never shown. */
  public boolean isSecret() {
    return secret;
  }

  ValueType<T> kind() {
    return kind;
  }

  @Override
  public String toString() {
    return name;
  }
}
