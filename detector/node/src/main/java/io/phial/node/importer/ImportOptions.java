package io.phial.node.importer;

import io.phial.node.config.Expectation;
import java.util.List;

/**
 * What the sources do not say.
 *
 * @param set the name of the file's set; may be empty
 * @param prefix comes before every new id; may be empty
 * @param host the machine that has the crontabs and timers
 * @param zone that machine's time zone
 * @param privateDirectory for what must stay out of git, relative to the file
 * @param nodes the URLs of the nodes; at least one
 * @param launcher the path of {@code phial} on that machine
 * @param javaHome the Java for it; empty to leave that to the crontab
 * @param tokenFile on that machine; may be empty
 * @param caFile on that machine; may be empty
 */
public record ImportOptions(
    String set,
    String prefix,
    String host,
    String zone,
    String privateDirectory,
    CronDaemon daemon,
    List<String> nodes,
    String launcher,
    String javaHome,
    String tokenFile,
    String caFile) {
  /** The programs read a crontab differently. */
  public enum CronDaemon {
    /** Of Debian and Ubuntu. It keeps to the machine's time zone. */
    DEBIAN,
    /** Of Fedora, RHEL, SUSE and Arch. It follows {@code CRON_TZ} and {@code RANDOM_DELAY}. */
    CRONIE
  }

  /** Copies the list. */
  public ImportOptions {
    nodes = List.copyOf(nodes);
  }

  /** Two machines often run a job of the same name, and one must not hide the other's failure. */
  String localJobId(String name) {
    return prefix + "jobs/" + Ids.slug(host) + "/" + Ids.slug(name);
  }

  /** Returns a ping URL without its secret. */
  String pingBase() {
    return nodes.getFirst() + Expectation.PING_PATH;
  }
}
