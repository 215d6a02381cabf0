package io.phial.node.cli;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Explains a verdict in sentences. */
@Command(
    name = "explain",
    description = "Explain the verdict of a client or node, and what happens next.")
final class ExplainCommand extends QueryCommand {
  private static final int LABEL_WIDTH = 10;

  @Mixin private ClientOrNodeOptions wanted = new ClientOrNodeOptions();

  @Override
  public Integer call() throws IOException {
    ClientOrNode subject =
        wanted.find(api).orElseThrow(() -> new IOException(wanted.missing().text("reason")));
    Map<String, String> paragraphs = Explanation.of(subject);
    output.print(
        subject.summary().with("explanation", paragraphs).with("details", subject.row().values()),
        terminal -> text(subject, paragraphs, terminal));
    return Main.OK;
  }

  private static String text(
      ClientOrNode subject, Map<String, String> paragraphs, Terminal terminal) {
    StringBuilder text = new StringBuilder(subject.headline(terminal)).append(".\n\n");
    paragraphs.forEach((topic, sentences) ->
        text.append(terminal.bold(label(topic)))
            .append(" ".repeat(LABEL_WIDTH - label(topic).length()))
            .append(
                sentences
                    .lines()
                    .map(line -> terminal.wrap(line, LABEL_WIDTH))
                    .collect(Collectors.joining("\n" + " ".repeat(LABEL_WIDTH))))
            .append('\n'));
    return text + ClientsCommand.history(subject.row(), terminal);
  }

  /** The topics are fields of the JSON output, so they keep their names there. */
  private static String label(String topic) {
    return switch (topic) {
      case "beats" -> "Contact";
      case "blind" -> "Gap";
      default -> Explanation.capitalized(topic);
    };
  }
}
