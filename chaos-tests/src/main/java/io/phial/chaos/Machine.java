package io.phial.chaos;

import java.util.List;

/** Describes the machine's timing-relevant properties without identifying it. */
final class Machine {
  private Machine() {}

  static List<String> facts() {
    return List.of(
        "Phial " + Main.Version.number(),
        "JDK " + Runtime.version().feature() + " (" + System.getProperty("java.vm.name") + ")",
        System.getProperty("os.name") + " " + System.getProperty("os.arch"),
        Runtime.getRuntime().availableProcessors() + " cores");
  }
}
