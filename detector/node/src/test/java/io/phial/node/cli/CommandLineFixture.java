package io.phial.node.cli;

import io.phial.node.NodeHandle;
import io.phial.node.config.NodeConfig;
import io.phial.node.process.Wrapper;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;

/** Runs the command in this process and keeps what it printed. */
public final class CommandLineFixture {
  final StringWriter out = new StringWriter();
  final StringWriter err = new StringWriter();

  /** Runs a command that starts no node. */
  public int run(String... args) {
    return run(Map.of(), args);
  }

  /** Runs a command with an environment. */
  public int run(Map<String, String> environment, String... args) {
    return Main.run(
        args,
        new PrintWriter(out, true),
        new PrintWriter(err, true),
        environment,
        CommandLineFixture::none,
        Wrapper::portable);
  }

  /** Returns what the commands wrote to stdout. */
  public String output() {
    return out.toString();
  }

  /** Returns what the commands wrote to stderr. */
  public String errors() {
    return err.toString();
  }

  private static NodeHandle none(NodeConfig config) {
    throw new IllegalStateException("no node is to be made here");
  }
}
