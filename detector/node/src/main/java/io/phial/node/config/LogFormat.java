package io.phial.node.config;

/** The log format. */
public enum LogFormat {
  /** Human-readable lines. */
  TEXT,
  /** One JSON object per line, for log collectors. */
  JSON
}
