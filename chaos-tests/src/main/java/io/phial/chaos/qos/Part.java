package io.phial.chaos.qos;

/** Parts of a trace that are scored separately. */
enum Part {
  /** All beats up to a change of the network, including the cold start. */
  STEADY(""),
  /** A sender's first hundred beats after its network changed. */
  SHIFTED("-first-100"),
  /** The beats after {@link #SHIFTED}. */
  SETTLED("-later");

  private final String suffix;

  Part(String suffix) {
    this.suffix = suffix;
  }

  /** The suffix to append to the trace name. */
  String suffix() {
    return suffix;
  }
}
