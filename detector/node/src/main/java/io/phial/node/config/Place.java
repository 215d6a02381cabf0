package io.phial.node.config;

/**
 * Where a value was written.
 *
 * @param source a file's name, or what else has given the value; empty for a flag
 * @param line from 1; 0 if the source has no lines
 */
public record Place(String source, int line) {
  /** The place of a flag, which the user has just typed. */
  public static final Place FLAG = new Place("", 0);

  Place plusLines(int count) {
    return line == 0 ? this : new Place(source, line + count);
  }

  /** Adds this place to a message, in the form that editors and CI systems link to. */
  public String describe(String problem) {
    if (line > 0) {
      return this + ": " + problem;
    }
    return source.isEmpty() ? problem : problem + " (" + source + ")";
  }

  @Override
  public String toString() {
    return line > 0 ? source + ":" + line : source;
  }
}
