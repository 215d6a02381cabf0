package io.phial.harness;

import java.util.ArrayList;
import java.util.List;

/**
 * One host of a {@link NetLab}: a network namespace with one link.
 *
 * @param namespace its name for {@code ip netns}
 * @param number 1 for the first
 * @param address its address in the lab's network
 */
public record Host(String namespace, int number, String address) {
  /** Wraps a command to run on this host. The program keeps the wrapper's process id. */
  public List<String> command(List<String> program) {
    List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", namespace));
    command.addAll(program);
    return command;
  }
}
