package io.phial.node.importer;

import io.phial.common.Secret;
import io.phial.node.config.ConfigException;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.DeclarationWriter;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.config.Place;
import io.phial.node.importer.ImportResult.OutputFile;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Joins any number of inputs into one file. Use it for one import. Not thread-safe. */
public final class Importer {
  private final ImportOptions options;
  private final Findings found = new Findings();
  private final List<CrontabSource> crontabs = new ArrayList<>();
  private final List<DeclaredExpectation> entries = new ArrayList<>();
  private final Map<String, Place> imported = new HashMap<>();
  private final Map<Secret, String> jobsBySecret = new HashMap<>();

  /** Starts without inputs. */
  public Importer(ImportOptions options) {
    this.options = options;
  }

  /** Adds a crontab. That of the system has a user before each command. */
  public void addCrontab(SourceFile file, boolean isSystem) {
    var source = new CrontabSource(file, isSystem, options, found);
    source.read();
    crontabs.add(source);
  }

  /** Adds a timer by its unit's name, such as {@code backup.timer}. */
  public void addTimer(String name, UnitFiles units) throws ConfigException {
    new TimerSource(options, found).read(name, units);
  }

  /** Adds the files of one Gatus configuration. */
  public void addGatus(List<SourceFile> files) {
    new GatusSource(options, found).read(files);
  }

  /** Adds an answer of the API of healthchecks.io. */
  public void addHealthchecks(SourceFile file) {
    new HealthchecksSource(options, found).read(file);
  }

  /**
   * Returns the result, which {@link DeclarationReader} has accepted.
   *
   * @param newSecret returns a ping secret for a path in the private directory
   * @throws ConfigException if an input cannot be read, or the result is too large
   */
  public ImportResult finish(Function<String, Secret> newSecret) throws ConfigException {
    if (!found.errors.isEmpty()) {
      throw new ConfigException(found.errors);
    } else if (found.drafts.size() > DeclaredExpectation.COUNT_MAX) {
      throw new ConfigException(
          List.of("the inputs must have at most " + DeclaredExpectation.COUNT_MAX + " entries"));
    }
    List<String> ids = Ids.assign(found.drafts);
    for (int i = 0; i < ids.size(); i++) {
      Draft draft = found.drafts.get(i);
      try {
        add(draft, ids.get(i), newSecret);
      } catch (IllegalArgumentException e) {
        found.skip(draft.place, draft.subject, String.valueOf(e.getMessage()));
      }
    }
    var set = new DeclaredSet(options.set(), entries, List.copyOf(found.mutes.values()));
    String text = DeclarationWriter.write(List.of(set));
    var reader = new DeclarationReader("");
    reader.read("the imported file", text.getBytes(StandardCharsets.UTF_8));
    if (!reader.problems().isEmpty()) {
      throw new ConfigException(reader.problems());
    }
    Comparator<Remark> byPlace =
        Comparator.comparing((Remark it) -> it.place().source())
            .thenComparingInt(it -> it.place().line());
    return new ImportResult(
        text,
        entries.size(),
        List.copyOf(found.files),
        crontabs.stream().map(CrontabSource::wrapped).toList(),
        found.remarks.stream().distinct().sorted(byPlace).toList());
  }

  private void add(Draft draft, String id, Function<String, Secret> newSecret) {
    if (imported.containsKey(id)) {
      throw new IllegalArgumentException(
          imported.get(id) + " reports under the same id; give each line its own");
    }
    Expectation expectation = Expectation.of(id, draft.options);
    String path = "secrets/" + id.replace('/', '_');
    Secret secret = draft.needsNewSecret ? newSecret.apply(path) : draft.secret;
    // The file only names the secret, so reading the file back would not check it.
    var _ = new DeclaredExpectation(draft.place, expectation, secret, "");
    String file = secret.isEmpty() ? "" : options.privateDirectory() + "/" + path;
    var entry = new DeclaredExpectation(draft.place, expectation, Secret.of(""), file);
    if (!secret.isEmpty()) {
      String other = expectation.schedule() == null ? null : jobsBySecret.putIfAbsent(secret, id);
      if (other != null) {
        throw new IllegalArgumentException("it has the same ping URL as " + other);
      }
      found.files.add(new OutputFile(path, secret.text() + "\n", true));
    }
    entries.add(entry);
    imported.put(id, draft.place);
    draft.completion.onImported(id, secret);
    found.remarks.addAll(draft.remarks);
  }
}
