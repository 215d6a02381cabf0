package io.phial.node.config;

import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Pair;
import io.phial.node.config.YamlValue.Scalar;
import io.phial.node.config.YamlValue.Sequence;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.reader.UnicodeReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Turns a YAML file into {@link YamlValue}s. It constructs no objects, and keeps the lines for
 * errors. The size, the depth and what aliases expand to are limited, so callers of the API may
 * send such a file too.
 */
final class YamlReader {
  static final int BYTES_MAX = 8 << 20;
  private static final int DEPTH_MAX = 16;

  /** Enough for the most entries, each with every option and label. */
  private static final int VALUES_MAX = 1_000_000;

  private final String source;
  private int values;

  private YamlReader(String source) {
    this.source = source;
  }

  /** Returns the text of a file, or adds a problem and returns an empty one. Blocks. */
  static String text(Path file, List<String> problems) {
    try (InputStream in = Files.newInputStream(file)) {
      return text(file.toString(), in.readNBytes(BYTES_MAX + 1), problems);
    } catch (IOException e) {
      problems.add(file + " must be a file that exists, and that this user may read");
      return "";
    }
  }

  /** As above. A byte-order mark chooses between UTF-8 and UTF-16, as YAML says. */
  static String text(String source, byte[] bytes, List<String> problems) {
    if (bytes.length > BYTES_MAX) {
      problems.add(source + " must be at most " + (BYTES_MAX >> 20) + " MiB");
      return "";
    }
    try (var reader = new UnicodeReader(new ByteArrayInputStream(bytes))) {
      return reader.readAllAsString();
    } catch (IOException e) {
      problems.add(source + " must be saved as UTF-8");
      return "";
    }
  }

  /** Returns the documents that are not empty. If the text is no YAML, it adds a problem. */
  static List<YamlValue> documents(String source, String text, List<String> problems) {
    LoaderOptions options = new LoaderOptions();
    options.setNestingDepthLimit(DEPTH_MAX);
    options.setCodePointLimit(BYTES_MAX);
    options.setMaxAliasesForCollections(VALUES_MAX);
    // YAML allows a tab on an empty line, but the library does not.
    var in = new StreamReader(new StringReader(text.replaceAll("(?m)^ *\\t[ \\t]*(?=#|$)", "")));
    var composer = new Composer(new ParserImpl(in, options), new Resolver(), options);
    var reader = new YamlReader(source);
    List<YamlValue> all = new ArrayList<>();
    try {
      while (composer.checkNode()) {
        all.add(reader.value(composer.getNode(), 0));
      }
      all.removeIf(YamlValue.Absent.class::isInstance);
      return List.copyOf(all);
    } catch (MarkedYAMLException e) {
      Mark mark = e.getProblemMark();
      problems.add(
          reader
              .place(mark)
              .describe(
                  "this is not YAML, at column " + (mark.getColumn() + 1) + ": " + advice(e)));
    } catch (YAMLException e) {
      problems.add(
          new Place(source, in.getLine() + 1).describe("this is not YAML: " + e.getMessage()));
    } catch (RefusedException e) {
      problems.add(String.valueOf(e.getMessage()));
    }
    return List.of();
  }

  /** The parser's own words may quote a value, such as a password that starts with an asterisk. */
  private static String advice(MarkedYAMLException e) {
    String said = e.getContext() + " " + e.getProblem();
    if (said.contains("TAB")) {
      return "indent with spaces, not with tabs";
    } else if (said.contains("alias") || said.contains("cannot start any token")) {
      return "put a value in quotes if it starts with *, @ or %";
    } else if (said.contains("mapping values")) {
      return "check the indentation, and put a value in quotes if it contains ': '";
    } else if (said.contains("quoted scalar") && e.getContextMark() != null) {
      return "check the quotes that open in line " + (e.getContextMark().getLine() + 1);
    }
    return "check the indentation and the brackets, and put values with special characters in quotes";
  }

  private static final class RefusedException extends RuntimeException {
    RefusedException(Place place, String problem) {
      super(place.describe(problem), null, false, false);
    }
  }

  private Place place(Mark mark) {
    return new Place(source, mark.getLine() + 1);
  }

  private YamlValue value(Node node, int depth) {
    Place place = place(node.getStartMark());
    if (depth > DEPTH_MAX || ++values > VALUES_MAX) {
      throw new RefusedException(
          place, "aliases must not repeat this value so often, or within itself");
    } else if (node.getTag().isCustomGlobal() || node.getTag().isSecondary()) {
      // YAML would drop the first word, such as !env, and the rest would pass for the value.
      throw new RefusedException(place, "put a value in quotes if it starts with !");
    }
    return switch (node) {
      case ScalarNode _ when node.getTag().equals(Tag.NULL) -> new YamlValue.Absent(place);
      case ScalarNode scalar -> new Scalar(place, scalar.getValue());
      case SequenceNode list ->
          new Sequence(place, list.getValue().stream().map(it -> value(it, depth + 1)).toList());
      case MappingNode map -> new Mapping(place, pairs(map, depth));
      default -> throw new IllegalStateException("unknown node " + node.getNodeId());
    };
  }

  /** The library can merge too, but a small file could keep it busy for hours. */
  private List<Pair> pairs(MappingNode map, int depth) {
    List<Pair> pairs = new ArrayList<>();
    List<YamlValue> merged = new ArrayList<>();
    for (NodeTuple tuple : map.getValue()) {
      Place place = place(tuple.getKeyNode().getStartMark());
      YamlValue value = value(tuple.getValueNode(), depth + 1);
      if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
        throw new RefusedException(
            place, "a key must be a word; put a value in quotes if it starts with {");
      } else if (key.getTag().equals(Tag.MERGE)) {
        merged.addAll(value instanceof Sequence list ? list.items() : List.of(value));
      } else {
        pairs.add(new Pair(place, key.getValue(), value));
      }
    }
    Set<String> taken = new HashSet<>();
    pairs.forEach(own -> taken.add(own.name()));
    for (YamlValue other : merged) {
      if (!(other instanceof Mapping defaults)) {
        throw new RefusedException(other.place(), "<< must name a map, was " + other.shape());
      }
      defaults.pairs().stream().filter(it -> taken.add(it.name())).forEach(pairs::add);
    }
    return pairs;
  }
}
