package io.phial.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Delays a member's link in user space, because not every kernel has netem. The packets take this
 * path in both directions: link, a bridge of its own, tap, vde_switch, wirefilter, tap, the lab's
 * bridge. Each tap disappears with its program.
 */
final class Delay {
  /** Where the two programs keep their sockets, whose paths must be short. */
  static final Path ROOT = Path.of("/run");

  private static final Duration START_LIMIT = Duration.ofSeconds(20);

  private final Member member;
  private final Warden warden;
  private final Host hub;
  private final String link;
  private final String sockets;
  private final List<ChildProcess> programs = new ArrayList<>();

  Delay(Member member, Host hub, Warden warden) {
    this.member = member;
    this.warden = warden;
    this.hub = hub;
    this.link = "v" + member.host().number();
    this.sockets = ROOT.resolve(member.host().namespace()).toString();
  }

  void add(Duration delay) throws IOException, InterruptedException {
    ip("add " + link + "br up type bridge");
    warden.atExit("rm -rf " + sockets);
    start(link + "a", link + "br", "vde_switch --hub --tap " + link + "a --sock " + sockets);
    String ends = sockets + ":tap://" + link + "b";
    start(link + "b", "br0", "wirefilter -v " + ends + " -d " + delay.toMillis());
    ip("set " + link + " master " + link + "br");
  }

  private void start(String tap, String bridge, String line)
      throws IOException, InterruptedException {
    List<String> command = hub.command(List.of(line.split(" ", -1)));
    ChildProcess program =
        ChildProcess.start(tap, command, Map.of(), member.log(), l -> {}, warden);
    programs.add(program);
    Tool.await(START_LIMIT, () -> !program.isRunning() || ip("show").contains(" " + tap + ":"));
    if (!program.isRunning()) {
      throw new IOException(
          "delay needs vde-switch and vde-wirefilter; '" + line + "' failed, see " + member.log());
    }
    ip("set " + tap + " master " + bridge + " up");
  }

  void remove() throws IOException, InterruptedException {
    ip("set " + link + " master br0");
    for (ChildProcess program : programs) {
      program.end(Duration.ZERO);
    }
    ip("del " + link + "br");
    Tool.run("rm", "-rf", sockets);
  }

  private String ip(String words) throws IOException, InterruptedException {
    return Tool.run(("ip -n " + hub.namespace() + " link " + words).split(" ", -1));
  }
}
