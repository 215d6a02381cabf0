package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Pair;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the settings in a YAML file, whose sections are the parts of their names. */
final class SettingsFile {
  private final List<String> problems;
  private final Map<String, Pair> found = new LinkedHashMap<>();

  private SettingsFile(List<String> problems) {
    this.problems = problems;
  }

  /** Returns the values by the names of their settings, and adds any errors to {@code problems}. */
  static Map<String, YamlValue> read(Path path, List<String> problems) {
    var file = new SettingsFile(problems);
    for (YamlValue document :
        YamlReader.documents(path.toString(), YamlReader.text(path, problems), problems)) {
      if (document instanceof Mapping root) {
        root.pairs().stream().filter(it -> !it.isExtension()).forEach(it -> file.add("", it));
      } else {
        problems.add(
            document.place().describe("the settings must be a map, was " + document.shape()));
      }
    }
    Map<String, YamlValue> values = new LinkedHashMap<>();
    file.found.forEach((name, pair) -> values.put(name, pair.value()));
    values.values().removeIf(YamlValue.Absent.class::isInstance);
    return values;
  }

  private void add(String prefix, Pair pair) {
    String name = prefix + pair.name();
    boolean isAbsent = pair.value() instanceof YamlValue.Absent;
    if (Settings.byName(name).isPresent()) {
      Pair first = found.putIfAbsent(name, pair);
      if (first != null) {
        refuse(pair, name + " must be given once, but is also in line " + first.place().line());
      }
    } else if (pair.value() instanceof Mapping section && !section.pairs().isEmpty()) {
      section.pairs().forEach(it -> add(name + ".", it));
    } else if (!isSection(name)) {
      Optional<String> similar = Settings.similar(name, Setting::name);
      // A key without a value may be a piece of a secret, as in {password:secret}.
      String shown = isAbsent && similar.isEmpty() ? "without a value" : Secret.quote(name);
      refuse(pair, "unknown option " + shown + Settings.advice(name, Setting::name));
    } else if (!isAbsent && !(pair.value() instanceof Mapping)) {
      refuse(pair, name + " must be a map of settings, was " + pair.value().shape());
    }
  }

  private static boolean isSection(String name) {
    return Settings.all().stream().anyMatch(it -> it.name().startsWith(name + "."))
        || Settings.byName(name + ".dead-phi").isPresent();
  }

  private void refuse(Pair pair, String problem) {
    problems.add(pair.place().describe(problem));
  }
}
