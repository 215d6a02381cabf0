package io.phial.node.config;

import io.phial.common.Secret;

/**
 * One effective setting and where it came from.
 *
 * @param name the option's name
 * @param value the value in configuration syntax; secrets are masked
 * @param source {@code default}, {@code file NAME}, {@code environment NAME} or {@code flag}
 */
public record EffectiveSetting(String name, String value, String source) {
  /** Masks the secrets that any text can hold, such as the query of a URL. */
  public EffectiveSetting {
    value = Secret.hideIn(value);
  }
}
