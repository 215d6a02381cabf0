package io.phial.node.cli;

/** The real main class with a fake node, for tests that need a process and signals. */
public final class PuppetMain {
  private PuppetMain() {}

  /** Runs the command. A node named "stubborn" never finishes stopping. */
  public static void main(String[] args) {
    Main.main(
        args,
        config -> {
          PuppetNode node = new PuppetNode();
          node.register("c1");
          node.started.complete();
          if (!config.node().id().equals("stubborn")) {
            node.stopped.complete();
          }
          return node;
        });
  }
}
