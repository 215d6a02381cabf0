package io.phial.node.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the time zone in which this machine's scheduler reads a schedule.
 *
 * <p>That is not the job's {@code TZ}: in a crontab or a unit, that variable only goes to the
 * command. Every scheduler uses the zone of its own process. Cronie and Supercronic let {@code
 * CRON_TZ} replace it, while Debian's cron and BusyBox's ignore that variable.
 */
final class SchedulerZone {
  private static final String SUPERCRONIC = "supercronic";
  private static final Set<String> SCHEDULERS = Set.of("cron", "crond", SUPERCRONIC);
  private static final int ANCESTORS_MAX = 64;

  /**
   * A zone, and why it may be wrong.
   *
   * @param doubt empty if nothing suggests another zone
   */
  record Choice(String zone, String doubt) {}

  private final Path root;
  private final Map<String, String> environment;

  SchedulerZone(Map<String, String> environment) {
    this(Path.of("/"), environment);
  }

  SchedulerZone(Path root, Map<String, String> environment) {
    this.root = root;
    this.environment = environment;
  }

  /** Returns the zone of the scheduler that has started this process, or else the machine's. */
  Choice ofThisRun() {
    Optional<Path> scheduler = scheduler();
    CronDialect dialect = dialect();
    // Only the scheduler's own user can read this.
    String variables = scheduler.map(it -> read(it.resolve("environ"))).orElse("");
    List<String> entries = List.of(variables.split("\0", -1));
    String cronZone = environment.getOrDefault("CRON_TZ", "");
    // The variable counts only in the crontab, but a job of Supercronic also inherits it.
    if (!cronZone.isEmpty()
        && (dialect == CronDialect.SUPERCRONIC || !ignoresCronTz())
        && !entries.contains("CRON_TZ=" + cronZone)) {
      return named("CRON_TZ", cronZone);
    }
    String jobZone = environment.getOrDefault("TZ", "");
    if (dialect == CronDialect.BUSYBOX && !jobZone.isEmpty()) {
      // It ignores TZ in a crontab, and passes on its own.
      return named("TZ", jobZone);
    }
    Optional<String> own = entries.stream().filter(it -> it.startsWith("TZ=")).findFirst();
    if (own.isPresent()) {
      return named("the scheduler's TZ", own.get().substring("TZ=".length()));
    }
    String machine = ofMachine();
    boolean isClear =
        !variables.isEmpty()
            || jobZone.isEmpty()
            || region(jobZone).filter(it -> hasSameRules(it, machine)).isPresent();
    return new Choice(machine, isClear ? "" : "TZ is " + jobZone + ", but cron does not use it");
  }

  /** Returns the dialect of the scheduler that has started this process. */
  CronDialect dialect() {
    return switch (scheduler().map(SchedulerZone::name).orElse("")) {
      case SUPERCRONIC -> CronDialect.SUPERCRONIC;
      case "crond" -> isCrondBusybox() ? CronDialect.BUSYBOX : CronDialect.VIXIE;
      default -> CronDialect.VIXIE;
    };
  }

  /** Returns the machine's zone, whatever {@code TZ} says. */
  String ofMachine() {
    if (!environment.containsKey("TZ")) {
      return ZoneId.systemDefault().getId();
    }
    return region(realPath("etc/localtime"))
        .or(() -> region(read(root.resolve("etc/timezone")).strip()))
        .orElse("UTC");
  }

  /** Cronie's program is called cron on SUSE too. */
  boolean ignoresCronTz() {
    boolean isDebians =
        Files.exists(root.resolve("usr/sbin/cron"))
            && Files.exists(root.resolve("etc/debian_version"));
    return isDebians || isCrondBusybox();
  }

  private boolean isCrondBusybox() {
    return realPath("usr/sbin/crond").endsWith("/busybox");
  }

  private Choice named(String variable, String value) {
    return region(value)
        .map(zone -> new Choice(zone, ""))
        .orElseGet(() -> new Choice(ofMachine(), variable + " is " + value + ", which is no zone"));
  }

  // Offsets are left out: in TZ, GMT+3 is west of Greenwich, and in Java it is east.
  private static Optional<String> region(String value) {
    return Optional.of(value.replaceFirst("^(.*zoneinfo/(posix/|right/)?|:)", ""))
        .filter(ZoneId.getAvailableZoneIds()::contains);
  }

  private static boolean hasSameRules(String one, String other) {
    return ZoneId.of(one).getRules().equals(ZoneId.of(other).getRules());
  }

  private Optional<Path> scheduler() {
    return Stream.iterate(root.resolve("proc/self"), Files::exists, this::parent)
        .limit(ANCESTORS_MAX)
        .filter(process -> SCHEDULERS.contains(name(process)))
        .findFirst();
  }

  private Path parent(Path process) {
    return root.resolve("proc")
        .resolve(
            read(process.resolve("status"))
                .lines()
                .filter(line -> line.startsWith("PPid:"))
                .map(line -> line.substring("PPid:".length()).strip())
                .findFirst()
                .orElse("0"));
  }

  private static String name(Path process) {
    return read(process.resolve("comm")).strip();
  }

  private String realPath(String file) {
    try {
      return root.resolve(file).toRealPath().toString();
    } catch (IOException missing) {
      return "";
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, ISO_8859_1);
    } catch (IOException missingOrForbidden) {
      return "";
    }
  }
}
