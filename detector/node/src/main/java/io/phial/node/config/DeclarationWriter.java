package io.phial.node.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;

/** Writes what {@link DeclarationReader} reads. It reveals the secrets that the entries hold. */
public final class DeclarationWriter {
  private DeclarationWriter() {}

  /** Returns one YAML document for each set. */
  public static String write(List<DeclaredSet> sets) {
    DumperOptions options = new DumperOptions();
    options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
    options.setSplitLines(false);
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    return new Yaml(new EscapingRepresenter(options), options)
        .dumpAll(sets.stream().map(DeclarationWriter::document).iterator());
  }

  /**
   * YAML 1.1 takes some characters for line breaks or marks. Only double quotes can escape them.
   */
  private static final class EscapingRepresenter extends Representer {
    private static final Pattern SPECIAL = Pattern.compile("[\\v\\p{Cc}\\uFEFF]");

    EscapingRepresenter(DumperOptions options) {
      super(options);
    }

    @Override
    protected Node representScalar(Tag tag, String value, ScalarStyle style) {
      return super.representScalar(
          tag, value, SPECIAL.matcher(value).find() ? ScalarStyle.DOUBLE_QUOTED : style);
    }
  }

  private static Map<String, Object> document(DeclaredSet set) {
    Map<String, Object> document = new LinkedHashMap<>();
    if (!set.name().isEmpty()) {
      document.put(DeclarationReader.SET, set.name());
    }
    document.put(
        DeclarationReader.EXPECTATIONS,
        set.expectations().stream()
            .map(it -> entry(DeclaredExpectation.SCHEMA, it.options()))
            .toList());
    if (!set.mutes().isEmpty()) {
      document.put(
          DeclarationReader.MUTES,
          set.mutes().stream().map(it -> entry(RecurringMute.SCHEMA, it.options())).toList());
    }
    return document;
  }

  private static Map<String, Object> entry(EntrySchema<?> schema, Map<String, String> options) {
    Map<String, Object> entry = new LinkedHashMap<>();
    for (Field field : schema.fields()) {
      String text = options.get(field.name());
      if (text != null) {
        entry.put(field.name(), typed(field, text));
      }
    }
    return entry;
  }

  private static Object typed(Field field, String text) {
    return switch (field.type()) {
      case INTEGER -> Integer.valueOf(text);
      case BOOLEAN -> Boolean.valueOf(text);
      case LABELS -> AlertAnnotations.parseLabels(text);
      default -> text;
    };
  }
}
