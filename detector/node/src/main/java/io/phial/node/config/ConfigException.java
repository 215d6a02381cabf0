package io.phial.node.config;

import java.util.List;
import java.util.stream.Collectors;

/** Reports all problems in an invalid configuration, before anything starts. */
public final class ConfigException extends Exception {
  private final List<String> problems;

  /** Takes one message per problem. */
  public ConfigException(List<String> problems) {
    super(problems.stream().collect(Collectors.joining("\n")));
    this.problems = List.copyOf(problems);
  }

  /** Returns one message per problem, in the order of the settings. */
  public List<String> problems() {
    return problems;
  }
}
