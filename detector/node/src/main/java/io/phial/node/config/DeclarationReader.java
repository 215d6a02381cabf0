package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.node.config.YamlValue.Absent;
import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Pair;
import io.phial.node.config.YamlValue.Scalar;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads the files of {@code phial apply}. Each YAML document may have a {@code set}, {@code
 * expectations} and {@code mutes}. An id must be unique in all that one reader reads. Not
 * thread-safe.
 */
public final class DeclarationReader {
  /** The largest file. */
  public static final int BYTES_MAX = YamlReader.BYTES_MAX;

  static final String SET = "set";
  static final String EXPECTATIONS = "expectations";
  static final String MUTES = "mutes";

  private final String defaultSet;
  private final List<String> problems = new ArrayList<>();
  private final List<DeclaredSet> sets = new ArrayList<>();
  private final EntryListReader<DeclaredExpectation> expectations =
      new EntryListReader<>(DeclaredExpectation.SCHEMA, problems);
  private final EntryListReader<RecurringMute> mutes =
      new EntryListReader<>(RecurringMute.SCHEMA, problems);
  private boolean hasList;

  /** Takes the name for the documents that have none, which may be empty. */
  public DeclarationReader(String defaultSet) {
    this.defaultSet = defaultSet;
  }

  /** Reads a file. Blocks. */
  public void read(Path file) {
    readText(file.toString(), YamlReader.text(file, problems));
  }

  /** Reads a file's content. */
  public void read(String source, byte[] bytes) {
    readText(source, YamlReader.text(source, bytes, problems));
  }

  private void readText(String source, String text) {
    for (YamlValue document : YamlReader.documents(source, text, problems)) {
      if (document instanceof Mapping root) {
        read(root);
      } else {
        problems.add(
            document
                .place()
                .describe(
                    "a file must be a map with the key expectations, was " + document.shape()));
      }
    }
  }

  private void read(Mapping root) {
    String name = defaultSet;
    List<DeclaredExpectation> expected = List.of();
    List<RecurringMute> muted = List.of();
    Set<String> seen = new HashSet<>();
    for (Pair pair : root.pairs()) {
      if (!seen.add(pair.name())) {
        refuse(pair, Secret.quote(pair.key()) + " must be given once");
      } else if (pair.name().equals(SET)) {
        name = name(pair);
      } else if (pair.name().equals(EXPECTATIONS)) {
        expected = expectations.read("", pair.value());
      } else if (pair.name().equals(MUTES)) {
        muted = mutes.read(MUTES, pair.value());
      } else if (!pair.isExtension()) {
        refuse(
            pair,
            "unknown key "
                + Secret.quote(pair.key())
                + "; a file has set, expectations and mutes, and x-NAME for anchors");
      }
      hasList |=
          pair.name().matches(EXPECTATIONS + "|" + MUTES) && !(pair.value() instanceof Absent);
    }
    sets.add(new DeclaredSet(name, expected, muted));
  }

  private String name(Pair pair) {
    if (pair.value() instanceof Absent) {
      return defaultSet;
    }
    String name = pair.value() instanceof Scalar one ? one.text() : pair.value().shape();
    if (!DeclaredSet.isName(name) || !(pair.value() instanceof Scalar)) {
      refuse(pair, new Violation(SET, DeclaredSet.NAME_RULE, name).message());
    } else if (!defaultSet.isEmpty() && !name.equals(defaultSet)) {
      refuse(pair, "set is " + name + ", but the command or the request names " + defaultSet);
    }
    return name;
  }

  private void refuse(Pair pair, String problem) {
    problems.add(pair.place().describe(problem));
  }

  /** Returns one set for each document. Several may have the same name. */
  public List<DeclaredSet> sets() {
    return List.copyOf(sets);
  }

  /** Returns all errors so far. It is one if nothing had a list, as after a template has failed. */
  public List<String> problems() {
    return problems.isEmpty() && !hasList
        ? List.of("nothing is declared; to declare an empty set, write 'expectations: []'")
        : List.copyOf(problems);
  }
}
