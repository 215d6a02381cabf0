package io.phial.node.config;

import io.phial.common.Secret;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The secret headers of a probe. Immutable.
 *
 * @param headers by their names
 */
public record ProbeSecrets(Map<String, Secret> headers) {
  /** The option under which the nodes store them. */
  public static final String OPTION = "secrets";

  /** The longest text. */
  public static final int BYTES_MAX = 4_096;

  /** What a text must be. It quotes nothing. */
  public static final String RULE =
      "the secrets must be at most "
          + BYTES_MAX
          + " bytes, in lines of user=NAME:PASSWORD or HEADER: VALUE";

  private static final String USER = "user=";

  /** The excluded headers would change where a request ends. */
  private static final Pattern HEADER =
      Pattern.compile(
          "(?i)(?!(?:content-length|transfer-encoding|connection|upgrade):)([\\w-]+): *([!-~][ -~]*)");

  /** Reads lines. Throws {@link IllegalArgumentException} with the {@link #RULE}. */
  static ProbeSecrets parse(String text) {
    Map<String, Secret> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String line : text.lines().map(String::strip).filter(one -> !one.isEmpty()).toList()) {
      Matcher header = HEADER.matcher(line);
      if (line.startsWith(USER) && line.contains(":")) {
        headers.put("Authorization", Url.basic(line.substring(USER.length())));
      } else if (header.matches()) {
        headers.put(header.group(1), Secret.of(header.group(2)));
      } else {
        throw new IllegalArgumentException(RULE);
      }
    }
    var secrets = new ProbeSecrets(Collections.unmodifiableMap(headers));
    if (secrets.text().getBytes(StandardCharsets.UTF_8).length > BYTES_MAX) {
      throw new IllegalArgumentException(RULE);
    }
    return secrets;
  }

  /** Reveals them as {@link #parse} reads them. */
  String text() {
    return headers.entrySet().stream()
        .map(header -> header.getKey() + ": " + header.getValue().text())
        .collect(Collectors.joining("\n"));
  }
}
