package io.phial.node.outbound;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.Secret;
import io.phial.node.config.Url;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the body of an answer into one short line for logs and alerts. Servers echo parts of the
 * request, in escapes of their own. So each word of a secret is masked wherever it occurs.
 * Immutable.
 */
final class AnswerExcerpt {
  private static final int CHARACTERS_MAX = 200;

  /** The words in the well-known URLs, which an explanation is likely to use too. */
  private static final Set<String> PUBLIC =
      Set.of("api", "v2", "v10", "alerts", "webhooks", "wait", "true", "chat", "enqueue", "com");

  private final Pattern secrets;

  AnswerExcerpt(Url url, List<Secret> others) {
    List<String> texts = new ArrayList<>(others.stream().map(Secret::text).toList());
    texts.add(url.target());
    texts.add(url.uri().getPath());
    texts.add(Objects.requireNonNullElse(url.uri().getQuery(), ""));
    if (!url.maskedHost().equals(url.host())) {
      texts.add(url.host());
    }
    String basic = url.authorization().text().replace("Basic ", "");
    texts.add(basic);
    texts.addAll(List.of(new String(Base64.getDecoder().decode(basic), UTF_8).split(":", 2)));
    secrets =
        Pattern.compile(
            Stream.concat(
                    texts.stream().filter(text -> text.length() > 1),
                    texts.stream()
                        .flatMap(Pattern.compile("[^\\p{L}\\p{N}]+")::splitAsStream)
                        .filter(word -> word.length() > 2 && !PUBLIC.contains(word)))
                .sorted(Comparator.comparingInt(String::length).reversed())
                .map(text -> Pattern.quote(text) + "|")
                .collect(Collectors.joining("", "", "(?!)")));
  }

  /**
   * Returns the line, which may be empty.
   *
   * @param isCut whether the body went on, so that its last word may be the half of a secret
   */
  String of(String body, boolean isCut) {
    String whole = isCut ? body.replaceFirst("(?<!\\w)\\w++$", "") : body;
    String line =
        Secret.hideIn(secrets.matcher(whole).replaceAll(Secret.MASK))
            .replaceAll("\\s+", " ")
            .strip();
    return line.codePointCount(0, line.length()) > CHARACTERS_MAX
        ? ClientIds.printable(line.substring(0, line.offsetByCodePoints(0, CHARACTERS_MAX))) + "…"
        : ClientIds.printable(line);
  }
}
