package io.phial.node.importer;

import io.phial.node.config.ConfigException;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.Place;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * The text of an input.
 *
 * @param name what messages call it
 * @param text its lines end with a line feed alone
 */
public record SourceFile(String name, String text) {
  /** The largest input. */
  public static final int BYTES_MAX = DeclarationReader.BYTES_MAX;

  /** Unifies the line ends. Within a line, a carriage return is part of a command, and stays. */
  public SourceFile {
    text = text.contains("\n") ? text.replace("\r\n", "\n") : text.replace('\r', '\n');
  }

  /** Decodes a file. A byte-order mark chooses between UTF-8 and UTF-16. */
  public static SourceFile of(String name, byte[] bytes) throws ConfigException {
    if (bytes.length > BYTES_MAX) {
      throw new ConfigException(List.of(name + " must be at most " + (BYTES_MAX >> 20) + " MiB"));
    }
    try (var reader = new UnicodeReader(new ByteArrayInputStream(bytes))) {
      String text = reader.readAllAsString();
      if (text.indexOf(0) >= 0) {
        throw new IOException("not a text");
      }
      return new SourceFile(name, text);
    } catch (IOException _) {
      throw new ConfigException(List.of(name + " must be saved as UTF-8"));
    }
  }

  List<String> lines() {
    return text.isEmpty() ? List.of() : List.of(text.replaceFirst("\n\\z", "").split("\n", -1));
  }

  Place line(int index) {
    return new Place(name, index + 1);
  }
}
