package io.phial.node.config;

/** The minimum severity to log. */
public enum LogLevel {
  /** Failures that need immediate attention. */
  ERROR,
  /** Adds problems that may need attention. */
  WARN,
  /** Adds state changes. */
  INFO,
  /** Adds diagnostic details. */
  DEBUG,
  /** Everything. */
  TRACE
}
