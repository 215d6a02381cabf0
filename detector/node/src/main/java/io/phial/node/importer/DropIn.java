package io.phial.node.importer;

import io.phial.common.Secret;
import io.phial.node.importer.ImportResult.OutputFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files that make a timer's service call its ping URL. The URL is in a file of its own, because
 * every user can read a unit's settings.
 *
 * @param service null if its file is unknown
 */
record DropIn(String serviceName, @Nullable Unit service, ImportOptions options) {
  /** The run waits for this one. */
  private static final String AT_START = "curl -fsS -m 5 --retry 2";

  private static final String AT_END = "curl -fsS -m 10 --retry 4";

  /**
   * Returns whether its sandbox may keep curl from the node. The prefix {@code +} is no way out: it
   * leaves the network as it is, and would run curl as root with the service's variables.
   */
  boolean isIsolated() {
    if (service == null) {
      return false;
    }
    String families = service.value("Service.RestrictAddressFamilies");
    boolean lacksInternet =
        !families.isEmpty() && families.startsWith("~") == families.contains("AF_INET");
    return lacksInternet
        || service.isTrue("Service.PrivateNetwork")
        || Stream.of(
                "IPAddressDeny",
                "NetworkNamespacePath",
                "RootDirectory",
                "RootImage",
                "NoExecPaths")
            .anyMatch(key -> !service.value("Service." + key).isEmpty());
  }

  List<OutputFile> files(String id, Secret secret) {
    // Two timers may start one service, so each job has its own names.
    String name = "phial-" + id.substring(id.lastIndexOf('/') + 1);
    String variable = name.toUpperCase(Locale.ROOT).replaceAll("\\W", "_") + "_URL";
    String path = serviceName + ".d/" + name;
    String url = "${" + variable + "}";
    // %E is /etc for the system, and ~/.config for a user.
    String environment =
        "EnvironmentFile=-%E/systemd/system/"
            + path
            + ".env\nEnvironmentFile=-%E/systemd/user/"
            + path
            + ".env\n";
    String title = "# Reports each run to Phial as " + id + ".\n";
    List<OutputFile> files = new ArrayList<>();
    if (isIsolated()) {
      String hooks =
          "OnSuccess=" + name + "-success.service\nOnFailure=" + name + "-failure.service\n";
      files.add(unit(path + ".conf", title + "[Unit]\n" + hooks));
      String head = title + "[Service]\nType=oneshot\n" + environment + "ExecStart=";
      String query = maySkip() ? "?status=${MONITOR_SERVICE_RESULT}&" : "?";
      files.add(unit(name + "-success.service", head + curl(AT_END, url + query)));
      files.add(unit(name + "-failure.service", head + curl(AT_END, url + "/fail?")));
    } else {
      String code = succeedsByStopSignal() ? "" : "/${EXIT_STATUS}";
      // The minus keeps a failed report from failing the run.
      String start = "ExecStartPre=-" + curl(AT_START, url + "/start?");
      String end = "ExecStopPost=-" + curl(AT_END, url + code + "?status=${SERVICE_RESULT}&");
      files.add(unit(path + ".conf", title + "[Service]\n" + environment + start + end));
    }
    String assignment = variable + "=" + options.pingBase() + secret.text() + "\n";
    files.add(new OutputFile(ImportResult.SYSTEMD + path + ".env", assignment, true));
    return files;
  }

  /** Phial would take such a signal for a run that was cut short. */
  private boolean succeedsByStopSignal() {
    return service != null
        && service.value("Service.SuccessExitStatus").matches(".*(HUP|INT|TERM|PIPE).*");
  }

  /** OnSuccess also follows a run that a condition has skipped. */
  private boolean maySkip() {
    return service != null && !service.value("Service.ExecCondition").isEmpty();
  }

  private String curl(String command, String url) {
    String trust =
        options.caFile().isEmpty()
            ? ""
            : " --cacert \"" + options.caFile().replace("%", "%%").replace("$", "$$") + "\"";
    return command + trust + " -o /dev/null -X POST " + url + "rid=${INVOCATION_ID}\n";
  }

  private static OutputFile unit(String path, String text) {
    return new OutputFile(ImportResult.SYSTEMD + path, text, false);
  }
}
