package io.phial.node.config;

import io.phial.common.Secret;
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
  private String alias = "";
  private String help = "";

  Setting(String name, ValueType<T> kind, String defaultText) {
    this.name = name;
    this.kind = kind;
    this.defaultText = defaultText;
  }

  Setting<T> alias(String flag) {
    alias = flag;
    return this;
  }

  Setting<T> help(String text) {
    help = text;
    return this;
  }

  /** Returns the help in Markdown: what the setting does, and how to choose its value. */
  public String help() {
    return help;
  }

  /** Returns the flags, such as {@code --gossip-port}. The loader refuses a secret in one. */
  public List<String> flags() {
    String flag = "--" + name.replace('.', '-');
    return alias.isEmpty() ? List.of(flag) : List.of(alias, flag);
  }

  /** Returns the name used in files, messages and {@code --set}, such as {@code gossip.port}. */
  public String name() {
    return name;
  }

  /** Returns the environment variable, such as {@code PHIAL_GOSSIP_PORT}. */
  public String environmentName() {
    return Settings.ENVIRONMENT_PREFIX
        + name.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /** Returns the default in configuration syntax, or an empty string if there is none. */
  public String defaultText() {
    return defaultText;
  }

  /** Completes the sentence "the option must be …". */
  public String bound() {
    return kind.bound();
  }

  /** Returns whether the whole value is a secret. */
  public boolean isSecret() {
    return kind.holdsSecrets() && kind.parse(defaultText) instanceof Secret;
  }

  ValueType<T> kind() {
    return kind;
  }

  @Override
  public String toString() {
    return name;
  }
}
