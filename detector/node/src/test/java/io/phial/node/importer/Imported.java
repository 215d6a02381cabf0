package io.phial.node.importer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.Secret;
import io.phial.node.config.ConfigException;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.RecurringMute;
import io.phial.node.importer.ImportOptions.CronDaemon;
import io.phial.node.importer.ImportResult.OutputFile;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** The result of an import, as {@code phial apply} reads it. */
record Imported(ImportResult result, DeclaredSet set) {
  static ImportOptions options(CronDaemon daemon, String launcher, String javaHome) {
    return new ImportOptions(
        "",
        "",
        "web",
        "Europe/Berlin",
        "private",
        daemon,
        List.of("http://node.test"),
        launcher,
        javaHome,
        "",
        "");
  }

  static Importer importer() {
    return new Importer(options(CronDaemon.DEBIAN, "/bin/phial", ""));
  }

  static Imported of(Importer importer) throws ConfigException {
    ImportResult result =
        importer.finish(path -> Secret.of(UUID.nameUUIDFromBytes(path.getBytes(UTF_8)).toString()));
    var reader = new DeclarationReader("");
    reader.read("phial.yaml", result.declarations().getBytes(UTF_8));
    assertThat(reader.problems()).isEmpty();
    return new Imported(result, reader.sets().getFirst());
  }

  static Imported crontab(ImportOptions options, String text) throws ConfigException {
    var importer = new Importer(options);
    importer.addCrontab(new SourceFile("tab", text), false);
    return of(importer);
  }

  static Imported gatus(String text) throws ConfigException {
    Importer importer = importer();
    importer.addGatus(List.of(new SourceFile("gatus.yaml", text)));
    return of(importer);
  }

  static Imported healthchecks(String text) throws ConfigException {
    Importer importer = importer();
    importer.addHealthchecks(new SourceFile("checks.json", text));
    return of(importer);
  }

  /** Imports {@code backup.timer}, which has no drop-ins. */
  static Imported timer(String timer, String service) throws ConfigException {
    Map<String, String> units = Map.of("backup.timer", timer, "backup.service", service);
    Importer importer = importer();
    importer.addTimer(
        "backup.timer",
        new UnitFiles() {
          @Override
          public SourceFile unit(String name) {
            return units.containsKey(name) ? new SourceFile(name, units.get(name)) : null;
          }

          @Override
          public List<SourceFile> dropIns(List<String> subdirectories) {
            return List.of();
          }

          @Override
          public boolean isDisabled(String name) {
            return false;
          }
        });
    return of(importer);
  }

  Map<String, Map<String, String>> entries() {
    Map<String, Map<String, String>> all = new LinkedHashMap<>();
    set.expectations().forEach(entry -> all.put(entry.id(), new TreeMap<>(entry.options())));
    return all;
  }

  Map<String, String> only() {
    assertThat(entries()).as(remarks()).hasSize(1);
    return entries().values().iterator().next();
  }

  List<Map<String, String>> mutes() {
    return set.mutes().stream().map(RecurringMute::options).toList();
  }

  String remarks() {
    return String.join("\n", result.remarks().stream().map(Remark::text).toList());
  }

  String wrapped() {
    return result.crontabs().getFirst().text();
  }

  OutputFile file(String path) {
    return result.files().stream().filter(it -> it.path().equals(path)).findAny().orElseThrow();
  }
}
