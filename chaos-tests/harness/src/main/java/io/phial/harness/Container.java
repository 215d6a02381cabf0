package io.phial.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The container of a member. Its files survive a restart. Not thread-safe. */
final class Container {
  /*
   * Docker can join the network of another container, but not a namespace of ours. So a second
   * container, the anchor, enters the member's namespace and sleeps there. It runs this machine's
   * own programs in an empty image, so there is nothing to pull.
   */
  private static final String EMPTY_IMAGE = "phial-chaos/empty";
  private static final String LABEL = "label=io.phial.harness";
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  private final String name;
  private Optional<ProcessHandle> init = Optional.empty();

  private Container(String name) {
    this.name = name;
  }

  /** Starts the anchor. The warden removes both containers. */
  static Container open(Member member, Warden warden) throws IOException, InterruptedException {
    String name = member.host().namespace();
    String anchor = name + "-net";
    warden.atExit("docker rm -fv " + name + " " + anchor);
    if (Tool.run("docker", "images", "-q", EMPTY_IMAGE).isBlank()) {
      Tool.run("docker", "import", "-", EMPTY_IMAGE);
    }
    Path namespace = Path.of("/run/netns", name);
    List<String> run =
        new ArrayList<>(List.of("docker", "run", "-d", "--name", anchor, "--" + LABEL));
    run.addAll(List.of("--network=none", "--cap-add=SYS_ADMIN", "-v", namespace + ":/netns"));
    run.addAll(List.of("--hostname=" + member, "--add-host=" + member + ":" + member.address()));
    Stream.of("/usr", "/bin", "/lib", "/lib64")
        .map(Path::of)
        .filter(Files::exists)
        .forEach(directory -> run.add(mount(directory)));
    run.addAll(List.of(EMPTY_IMAGE, "nsenter", "--net=/netns", "sleep", "infinity"));
    Tool.run(run);
    Path entered = Path.of("/proc/" + pid(anchor) + "/ns/net");
    if (!Tool.await(START_LIMIT, () -> Files.isSameFile(entered, namespace))) {
      throw new IOException(anchor + " did not enter " + namespace + "; is the engine local?");
    }
    return new Container(name);
  }

  private static String mount(Path path) {
    return "--volume=" + path + ":" + path + ":ro";
  }

  private static long pid(String container) throws IOException, InterruptedException {
    return Long.parseLong(Tool.run("docker", "inspect", "-f", "{{.State.Pid}}", container).strip());
  }

  /**
   * Creates the container, and returns the command that runs it and passes on its output.
   *
   * @param files of this machine that the container may read
   */
  List<String> create(
      String image, List<String> args, Map<String, String> environment, List<Path> files)
      throws IOException, InterruptedException {
    List<String> create =
        new ArrayList<>(List.of("docker", "create", "-i", "--name", name, "--" + LABEL));
    create.addAll(List.of("--pull=never", "--network=container:" + name + "-net"));
    environment.forEach((key, value) -> create.add("--env=" + key + "=" + value));
    files.forEach(file -> create.add(mount(file)));
    create.add(image);
    create.addAll(args);
    Tool.run(create);
    return List.of("docker", "start", "-ai", name);
  }

  /** Waits until the container runs or has exited, so that the next fault finds its processes. */
  void awaitStart(ChildProcess client) throws IOException, InterruptedException {
    Tool.Check hasStarted =
        () -> {
          long pid = pid(name);
          init = pid == 0 ? Optional.empty() : ProcessHandle.of(pid);
          return init.isPresent() || !client.isRunning();
        };
    if (!Tool.await(START_LIMIT, hasStarted)) {
      throw new IOException("container " + name + " did not start within a minute");
    }
  }

  List<ProcessHandle> processes() {
    return init.stream()
        .filter(ProcessHandle::isAlive)
        .flatMap(first -> Stream.concat(Stream.of(first), first.descendants()))
        .toList();
  }

  /** Sets the processor time per {@link Quota#PERIOD_MICROS}; -1 removes the limit. */
  void limit(long micros) throws IOException, InterruptedException {
    Tool.run(
        "docker", "update", "--cpu-period=" + Quota.PERIOD_MICROS, "--cpu-quota=" + micros, name);
  }

  void remove() throws IOException, InterruptedException {
    Tool.run("docker", "rm", "-fv", name, name + "-net");
  }

  /** Removes the containers of harnesses that no longer run, and returns their names. */
  static List<String> sweep() throws InterruptedException {
    List<String> removed = new ArrayList<>();
    try {
      String all = Tool.run("docker", "ps", "-a", "--filter=" + LABEL, "--format={{.Names}}");
      for (String name : all.lines().filter(Leftovers::isOrphan).toList()) {
        Tool.run("docker", "rm", "-fv", name);
        removed.add(name);
      }
    } catch (IOException e) {
      // There is no engine, or another process is removing the same containers.
    }
    return removed;
  }
}
