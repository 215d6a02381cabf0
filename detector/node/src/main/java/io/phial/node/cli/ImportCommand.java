package io.phial.node.cli;

import io.phial.client.access.NodeList;
import io.phial.common.Secret;
import io.phial.node.config.ConfigException;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.PrivateFiles;
import io.phial.node.importer.ImportOptions;
import io.phial.node.importer.ImportOptions.CronDaemon;
import io.phial.node.importer.ImportResult;
import io.phial.node.importer.Importer;
import io.phial.node.importer.Remark;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Writes the file for {@code phial apply} from what other programs schedule and check. */
@Command(
    name = "import",
    description = {
      "Write a file for 'phial apply' from crontabs, systemd timers, Gatus and healthchecks.io.",
      "It prints the crontab with its lines wrapped in 'phial run', and lists on standard error what it could not carry over. Every input is repeatable, and one may be - for standard input. It calls no node."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:The file is written; some entries may be missing or weaker",
      "1:Nothing could be imported, or a file is in the way",
      "2:An input is wrong"
    })
final class ImportCommand implements Callable<Integer> {
  private final Map<String, String> environment;

  @Option(
      names = "--crontab",
      paramLabel = "FILE|DIR",
      description = "A user's crontab, as 'crontab -l' prints it.")
  private List<Path> crontabs = new ArrayList<>();

  @Option(
      names = "--system-crontab",
      paramLabel = "FILE|DIR",
      description = "A crontab with a user column, such as /etc/crontab or /etc/cron.d.")
  private List<Path> systemCrontabs = new ArrayList<>();

  @Option(
      names = "--systemd",
      paramLabel = "FILE|DIR",
      description = "A timer, or a directory with timers, their services and drop-ins.")
  private List<Path> timers = new ArrayList<>();

  @Option(names = "--gatus", paramLabel = "FILE|DIR", description = "A Gatus configuration.")
  private List<Path> gatus = new ArrayList<>();

  @Option(
      names = "--healthchecks",
      paramLabel = "FILE",
      description = "The JSON that /api/v3/checks/ of healthchecks.io returns.")
  private List<Path> healthchecks = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "FILE",
      description =
          "The file to write (default: phial.yaml). Secrets and drop-ins go into a directory beside it, such as phial-private.")
  private Path target = Path.of("phial.yaml");

  @Option(names = "--force", description = "Replace files that exist with another content.")
  private boolean replaces;

  @Option(
      names = "--write-crontabs",
      description =
          "Write the wrapped crontab into that directory, and do not print it. Several crontabs are always written.")
  private boolean writesCrontabs;

  @Option(
      names = "--set",
      paramLabel = "NAME",
      description = "The set that the file names (default: none).")
  private String set = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Begins every new id, such as shop/ (default: none).")
  private String prefix = "";

  @Option(
      names = "--host",
      paramLabel = "NAME",
      description = "The machine of the crontabs and timers, for their ids (default: this one).")
  private @Nullable String host;

  @Option(
      names = "--tz",
      paramLabel = "ZONE",
      description = "That machine's time zone (default: this one's).")
  private @Nullable String zone;

  @Option(
      names = "--cron-daemon",
      paramLabel = "NAME",
      description =
          "That machine's cron: debian, which ignores CRON_TZ, or cronie (default: this machine's).")
  private @Nullable CronDaemon daemon;

  @Option(
      names = "--launcher",
      paramLabel = "FILE",
      description = "Where that machine has phial (default: where this one has it).")
  private @Nullable String launcher;

  @Option(
      names = "--java-home",
      paramLabel = "DIR",
      description = "That machine's Java for phial, or '' if cron finds it (default: this Java).")
  private @Nullable String javaHome;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "The token with which wrapped lines report, on that machine (default: none).")
  private String tokenFile = "";

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "The certificates that jobs trust, on that machine (default: PHIAL_CA_FILE).")
  private String caFile;

  @Mixin private NodeOption nodes;

  @Spec private CommandSpec spec;

  ImportCommand(Map<String, String> environment) {
    this.environment = environment;
    nodes = new NodeOption(environment);
    caFile = environment.getOrDefault("PHIAL_CA_FILE", "");
  }

  @Override
  public Integer call() throws IOException, ConfigException {
    List<Path> all =
        Stream.of(crontabs, systemCrontabs, timers, gatus, healthchecks)
            .flatMap(List::stream)
            .toList();
    require(
        !all.isEmpty(),
        "give at least one of --crontab, --system-crontab, --systemd, --gatus and --healthchecks");
    require(
        all.stream().filter(ImportInputs::isStandardInput).count() < 2,
        "only one input can be standard input");
    require(
        target.getFileName() != null
            && !ImportInputs.isStandardInput(target)
            && !Files.isDirectory(target),
        "--to must name a file");
    var outputs = new ImportOutputs(target);
    ImportOptions options = options(outputs.privateName());
    var importer = new Importer(options);
    var inputs = new ImportInputs(importer);
    crontabs.forEach(path -> inputs.addCrontabs(path, false));
    systemCrontabs.forEach(path -> inputs.addCrontabs(path, true));
    inputs.addTimers(timers);
    gatus.forEach(inputs::addGatus);
    healthchecks.forEach(inputs::addHealthchecks);
    ImportResult result = inputs.finish(outputs::pingSecret);

    PrintWriter err = spec.commandLine().getErr();
    Stream.concat(inputs.remarks().stream(), result.remarks().stream())
        .forEach(remark -> err.println(Terminal.escape(remark.text())));
    if (result.count() == 0) {
      throw new IOException("The inputs have nothing that Phial can watch. Nothing was written.");
    }
    boolean prints = result.crontabs().size() == 1 && !writesCrontabs;
    List<Path> written = outputs.write(result, !prints, replaces);
    if (prints) {
      // Commands often hold passwords.
      PrivateFiles.restrictStandardOutput();
      PrintWriter out = spec.commandLine().getOut();
      out.print(result.crontabs().getFirst().text());
      if (out.checkError()) {
        throw new IOException("cannot print the crontab; do not install what was printed");
      }
    }
    if (!options.host().isEmpty()) {
      say(
          "Jobs of "
              + options.host()
              + " report to "
              + String.join(",", options.nodes())
              + ". That machine's time zone is taken to be "
              + options.zone()
              + ".");
    }
    summarize(result, inputs.remarks().size(), outputs);
    if (!result.crontabs().isEmpty()) {
      adviseOnCrontabs(result, written, options);
    }
    return Main.OK;
  }

  private void require(boolean holds, String rule) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), rule);
    }
  }

  private ImportOptions options(String privateDirectory) throws IOException {
    require(
        set.isEmpty() || DeclaredSet.isName(set),
        "--set must be " + DeclaredSet.NAME_RULE + ", was " + set);
    require(
        prefix.matches("|[A-Za-z0-9][\\w./-]{0,23}"),
        "--prefix must be at most 24 characters of A-Z a-z 0-9 . _ / -, was " + prefix);
    require(
        zone == null || ZoneId.getAvailableZoneIds().contains(zone),
        "--tz must be a time zone such as Europe/Berlin, was " + zone);
    try {
      var _ = NodeList.ofApis(nodes.apis(spec.commandLine()));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), nodes.source() + ": " + e.getMessage(), e);
    }
    SchedulerZone zones = new SchedulerZone(environment);
    CronDaemon installed = zones.ignoresCronTz() ? CronDaemon.DEBIAN : CronDaemon.CRONIE;
    String ownJava = environment.getOrDefault("JAVA_HOME", "");
    return new ImportOptions(
        set,
        prefix.matches("|.*[-/_.]") ? prefix : prefix + "/",
        host == null ? ownHost() : host,
        zone == null ? zones.ofMachine() : zone,
        privateDirectory,
        daemon == null ? installed : daemon,
        nodes.apis(spec.commandLine()),
        absolute("--launcher", launcher == null ? ownLauncher() : launcher),
        absolute(
            "--java-home",
            javaHome != null
                ? javaHome
                : ownJava.isEmpty() ? System.getProperty("java.home") : ownJava),
        absolute("--token-file", tokenFile),
        absolute("--ca-file", caFile));
  }

  /** Cron starts a job in another directory, and with a short PATH. */
  private String absolute(String option, String path) {
    require(!Secret.looksLikeKey(path), option + " must be a path, not its content");
    String whole =
        path.isEmpty()
            ? ""
            : Path.of(PrivateFiles.expandHome(path, environment))
                .toAbsolutePath()
                .normalize()
                .toString();
    require(
        whole.matches("[^\\p{Cc}\\\\\"]*"),
        option + " must have no backslash, double quote or line break");
    return whole;
  }

  private String ownHost() throws IOException {
    if (crontabs.isEmpty() && systemCrontabs.isEmpty() && timers.isEmpty()) {
      return "";
    }
    Path name = Path.of("/proc/sys/kernel/hostname");
    require(Files.exists(name), "give --host, the name of the machine that runs the jobs");
    return Files.readString(name).strip().split("\\.", 2)[0];
  }

  /** Prefers the one on the PATH, which is often a link that outlasts upgrades. */
  private String ownLauncher() {
    Stream<Path> onPath =
        Stream.of(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
            .map(it -> Path.of(it, "phial"));
    Path jar = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
    Stream<Path> besideJar =
        Stream.of("../bin/phial", "../../../bin/phial").map(jar::resolveSibling);
    return Stream.concat(onPath, besideJar)
        .filter(it -> Files.isRegularFile(it) && Files.isExecutable(it))
        .map(Path::toString)
        .findFirst()
        .orElse("/usr/local/bin/phial");
  }

  private void say(String line) {
    spec.commandLine().getErr().println(Terminal.escape(line));
  }

  private void summarize(ImportResult result, int skippedFiles, ImportOutputs outputs) {
    long skipped =
        skippedFiles
            + result.remarks().stream().filter(it -> it.kind() == Remark.Kind.NOT_IMPORTED).count();
    long weaker =
        result.remarks().stream()
            .filter(it -> it.kind() == Remark.Kind.WEAKER)
            .map(it -> List.of(it.place(), it.subject()))
            .distinct()
            .count();
    say(
        "Wrote "
            + target
            + ". Imported: "
            + result.count()
            + ", of which weaker: "
            + weaker
            + ". Not imported: "
            + skipped
            + ".");
    if (!result.files().isEmpty()) {
      say("Its secrets are in " + outputs.privateDirectory() + ", which git ignores.");
    }
    say("Next, run: phial apply -f " + target);
    result.files().stream()
        .filter(file -> file.path().startsWith(ImportResult.SYSTEMD) && !file.isSecret())
        .findFirst()
        .ifPresent(example -> {
          say("Each timer's service needs a drop-in, such as " + example.path() + ":");
          example.text().lines().forEach(line -> say("    " + line));
          say(
              "Install them all as root: cp -r "
                  + outputs.privateDirectory().resolve(ImportResult.SYSTEMD)
                  + "/. /etc/systemd/system && systemctl daemon-reload");
        });
  }

  private void adviseOnCrontabs(ImportResult result, List<Path> written, ImportOptions options)
      throws IOException {
    for (int i = 0; i < written.size(); i++) {
      say("Install " + written.get(i) + " in place of " + result.crontabs().get(i).name() + ".");
    }
    if (written.isEmpty()) {
      say("Install the printed crontab in place of the old one.");
    }
    if (!Files.isExecutable(Path.of(options.launcher()))) {
      say(
          "warning: this machine has no "
              + options.launcher()
              + ". Without that file, the wrapped commands do not run.");
    } else if (!isOpenToAll(Path.of(options.launcher()).toRealPath())) {
      say(
          "warning: not every user can run "
              + options.launcher()
              + ". The wrapped commands of such a user do not run.");
    }
    // The user's own token may do far more than a job should.
    if (tokenFile.isEmpty()
        && Stream.of("PHIAL_TOKEN", "PHIAL_TOKEN_FILE").anyMatch(environment::containsKey)) {
      say(
          "warning: the wrapped lines do not get your token. Give --token-file, or set PHIAL_TOKEN_FILE in the crontab.");
    }
  }

  private static boolean isOpenToAll(Path file) throws IOException {
    for (Path part = file; part != null; part = part.getParent()) {
      if (!Files.getPosixFilePermissions(part).contains(PosixFilePermission.OTHERS_EXECUTE)) {
        return false;
      }
    }
    return true;
  }
}
