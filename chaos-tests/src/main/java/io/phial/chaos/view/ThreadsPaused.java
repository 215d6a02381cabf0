package io.phial.chaos.view;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.IncompatibleThreadStateException;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector.Argument;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Simulates a Hazelcast hang by suspending only its threads with a debugger on every node.
 * Connections stay open and the kernel keeps accepting data.
 */
final class ThreadsPaused implements HazelcastFault {
  /** The JVM option that nodes need for this fault. */
  static final String JVM_OPTION =
      "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0,onjcmd=y,quiet=y";

  private static final String PREFIX = "hz.";
  private static final int TRIES = 100;

  private final DemoCluster cluster;
  private final List<VirtualMachine> nodes = new ArrayList<>();

  ThreadsPaused(DemoCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public void begin() throws IOException, InterruptedException {
    for (DemoNode node : cluster.nodesUp()) {
      Jcmd.run(node, "VM.start_java_debugging");
      VirtualMachine machine = attach(node.process().pid());
      nodes.add(machine);
      int paused = 0;
      for (ThreadReference thread : machine.allThreads()) {
        if (thread.name().startsWith(PREFIX)) {
          suspend(thread);
          paused++;
        }
      }
      if (paused == 0) {
        throw new DemoException(node + " has no Hazelcast threads");
      }
    }
  }

  /** Detaches from all nodes, which resumes their threads. */
  @Override
  public void end() {
    nodes.forEach(VirtualMachine::dispose);
    nodes.clear();
  }

  private static VirtualMachine attach(long pid) throws IOException {
    AttachingConnector connector =
        Bootstrap.virtualMachineManager().attachingConnectors().stream()
            .filter(known -> known.name().equals("com.sun.jdi.ProcessAttach"))
            .findFirst()
            .orElseThrow(() -> new DemoException("this JDK cannot debug other processes"));
    Map<String, Argument> arguments = connector.defaultArguments();
    arguments.get("pid").setValue(Long.toString(pid));
    try {
      return connector.attach(arguments);
    } catch (IllegalConnectorArgumentsException e) {
      throw new IOException(e);
    }
  }

  // Never suspend a thread while it is logging. That would block every other thread that logs.
  private static void suspend(ThreadReference thread) throws InterruptedException {
    for (int i = 0; i < TRIES; i++) {
      thread.suspend();
      if (!isLogging(thread)) {
        return;
      }
      thread.resume();
      Thread.sleep(1);
    }
    throw new DemoException(thread.name() + " writes to the log all the time");
  }

  private static boolean isLogging(ThreadReference thread) {
    try {
      return thread.frames().stream()
          .map(frame -> frame.location().declaringType().name())
          .anyMatch(type -> type.startsWith("ch.qos.logback.") || type.startsWith("org.slf4j."));
    } catch (IncompatibleThreadStateException e) {
      return false; // it has ended
    }
  }
}
