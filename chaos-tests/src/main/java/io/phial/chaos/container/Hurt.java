package io.phial.chaos.container;

import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.HostConfig;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.zip.ZipFile;

/** Injects and removes container and network faults, and reads container logs. */
final class Hurt {
  private static final int HELPER_SECONDS = 20;

  private Hurt() {}

  static void pause(String id) {
    Engine.client().pauseContainerCmd(id).exec();
  }

  static void resume(String id) {
    Engine.client().unpauseContainerCmd(id).exec();
  }

  static void kill(String id) {
    Engine.client().killContainerCmd(id).withSignal("KILL").exec();
  }

  /** SIGTERM, and SIGKILL after so many seconds, as the kubelet does. */
  static void stop(String id, int seconds) {
    Engine.client().stopContainerCmd(id).withTimeout(seconds).exec();
  }

  static void start(String id) {
    Engine.client().startContainerCmd(id).exec();
  }

  static void disconnect(String network, String id) {
    Engine.client().disconnectFromNetworkCmd().withNetworkId(network).withContainerId(id).exec();
  }

  static void connect(String network, String id, String address, List<String> aliases) {
    Engine.client()
        .connectToNetworkCmd()
        .withNetworkId(network)
        .withContainerId(id)
        .withContainerNetwork(
            new ContainerNetwork()
                .withAliases(aliases)
                .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(address)))
        .exec();
  }

  /** Silently drops inbound packets from an address. */
  static void block(String id, String from) {
    net(id, "iptables -A INPUT -s " + from + " -j DROP");
  }

  /** Drops a share of the packets from these addresses. */
  static void lose(String id, List<String> from, double share) {
    String rule = " -m statistic --mode random --probability " + share + " -j DROP";
    net(
        id,
        from.stream()
            .map(address -> "iptables -A INPUT -s " + address + rule)
            .collect(Collectors.joining(" && ")));
  }

  /** Removes all drop rules. */
  static void heal(String id) {
    net(id, "iptables -F INPUT");
  }

  /** How many packets the blocks and losses of a container have dropped so far. */
  static long dropped(String id) {
    return net(id, "iptables -L INPUT -v -x -n").stream()
        .map(String::strip)
        .filter(line -> line.contains(" DROP "))
        .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(' '))))
        .sum();
  }

  /**
   * Runs a command in a helper container on the target's network, so that the target needs no
   * privileges or tools.
   */
  static List<String> net(String id, String command) {
    String helper =
        Engine.client()
            .createContainerCmd(Engine.TOOLS)
            .withCmd("sh", "-c", command)
            .withLabels(Engine.LABELS)
            .withHostConfig(
                new HostConfig()
                    .withNetworkMode("container:" + id)
                    .withCapAdd(Capability.NET_ADMIN, Capability.NET_RAW))
            .exec()
            .getId();
    try {
      Engine.client().startContainerCmd(helper).exec();
      int code =
          Engine.client()
              .waitContainerCmd(helper)
              .start()
              .awaitStatusCode(HELPER_SECONDS, TimeUnit.SECONDS);
      if (code != 0) {
        throw new DemoException("'" + command + "' ended with " + code + ": " + log(helper));
      }
      return log(helper);
    } finally {
      Engine.client().removeContainerCmd(helper).withForce(true).exec();
    }
  }

  /** Everything that a container has written, by line. */
  static List<String> log(String id) {
    StringBuilder text = new StringBuilder();
    try (var callback =
        new ResultCallback.Adapter<Frame>() {
          @Override
          public void onNext(Frame frame) {
            text.append(new String(frame.getPayload(), StandardCharsets.UTF_8));
          }
        }) {
      Engine.client()
          .logContainerCmd(id)
          .withStdOut(true)
          .withStdErr(true)
          .exec(callback)
          .awaitCompletion(HELPER_SECONDS, TimeUnit.SECONDS);
    } catch (IOException e) {
      throw new DemoException("log of " + id + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return new ArrayList<>(text.toString().lines().toList());
  }

  /** Counts a package's classes in the jars that the container's process has open. */
  static long classes(String id, String prefix) {
    Path process = Path.of("/proc/" + pid(id));
    long found = 0;
    try (DirectoryStream<Path> open = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path file : open) {
        String target = Files.readSymbolicLink(file).toString();
        if (target.endsWith(".jar")) {
          try (ZipFile jar = new ZipFile(process.resolve("root" + target).toFile())) {
            found += jar.stream().filter(entry -> entry.getName().startsWith(prefix)).count();
          }
        }
      }
    } catch (IOException e) {
      throw new DemoException("class path of " + id + ": " + e.getMessage());
    }
    return found;
  }

  static long pid(String id) {
    Long pid = Engine.client().inspectContainerCmd(id).exec().getState().getPidLong();
    if (pid == null) {
      throw new DemoException("container " + id + " is not running");
    }
    return pid;
  }

  /** Returns the resident memory of the container's main process, in MiB. */
  static double residentMebibytes(String id) {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/" + pid(id) + "/status"))) {
        if (line.startsWith("VmRSS:")) {
          return Long.parseLong(line.replaceAll("\\D+", "")) / 1024.0;
        }
      }
    } catch (IOException e) {
      throw new DemoException("memory of " + id + ": " + e.getMessage());
    }
    throw new DemoException("no memory usage reported for " + id);
  }
}
