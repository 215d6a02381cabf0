package io.phial.chaos.view;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.IncompatibleThreadStateException;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector.Argument;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import io.phial.harness.Tool;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Suspends some threads of another JVM with a debugger. Its other threads keep running, and its
 * connections stay open.
 */
final class ThreadsPaused {
  /** The option that the other JVM must be started with. */
  static final String JVM_OPTION =
      "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0,onjcmd=y,quiet=y";

  private static final int TRIES = 100;

  private ThreadsPaused() {}

  /**
   * Suspends the threads whose names start with the prefix. Closing the result resumes them.
   *
   * @throws IOException if the debugger cannot attach or no thread matches; none stays suspended
   */
  static Closeable suspend(long pid, String threadNamePrefix)
      throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Tool.run(jcmd.toString(), Long.toString(pid), "VM.start_java_debugging");
    VirtualMachine machine = attach(pid);
    try {
      List<ThreadReference> threads =
          machine.allThreads().stream().filter(t -> t.name().startsWith(threadNamePrefix)).toList();
      if (threads.isEmpty()) {
        throw new IOException("process " + pid + " has no thread named " + threadNamePrefix + "*");
      }
      for (ThreadReference thread : threads) {
        suspendOutsideLogging(thread);
      }
      return machine::dispose;
    } catch (IOException | InterruptedException | RuntimeException e) {
      machine.dispose();
      throw e;
    }
  }

  private static VirtualMachine attach(long pid) throws IOException {
    AttachingConnector connector =
        Bootstrap.virtualMachineManager().attachingConnectors().stream()
            .filter(known -> known.name().equals("com.sun.jdi.ProcessAttach"))
            .findFirst()
            .orElseThrow(() -> new IOException("this JDK cannot debug other processes"));
    Map<String, Argument> arguments = connector.defaultArguments();
    Objects.requireNonNull(arguments.get("pid")).setValue(Long.toString(pid));
    try {
      return connector.attach(arguments);
    } catch (IllegalConnectorArgumentsException e) {
      throw new IOException(e);
    }
  }

  /** A thread that is suspended while it logs would block every other thread that logs. */
  private static void suspendOutsideLogging(ThreadReference thread)
      throws IOException, InterruptedException {
    for (int i = 0; i < TRIES; i++) {
      thread.suspend();
      if (!isLogging(thread)) {
        return;
      }
      thread.resume();
      Thread.sleep(1);
    }
    throw new IOException(thread.name() + " writes to the log all the time");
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
