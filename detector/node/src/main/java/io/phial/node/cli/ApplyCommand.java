package io.phial.node.cli;

import io.phial.node.config.ConfigException;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.DeclarationWriter;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Place;
import io.phial.node.config.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Makes the cluster expect what some files declare. */
@Command(
    name = "apply",
    description = {
      "Make the cluster watch what YAML files declare: jobs, probes, minimums and recurring mutes.",
      "A file with an error changes nothing. 'phial export' prints such a file, and 'phial import' writes one."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:Applied, or no difference",
      "1:The node did not answer, or refused an entry",
      "2:A file is wrong",
      "3:With --dry-run: the cluster differs from the files"
    })
final class ApplyCommand extends QueryCommand {
  private static final int DRIFT = 3;
  private static final String STANDARD_INPUT = "-";

  @Option(
      names = {"-f", "--file"},
      required = true,
      paramLabel = "FILE|DIR",
      description =
          "A file, a directory with *.yaml and *.yml files at any depth, or - for standard input. Repeatable.")
  private List<Path> paths = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "NAME",
      description =
          "The set of the files that name none. A set owns the entries that it has applied.")
  private String set = "";

  @Option(
      names = "--prune",
      description = "Also forget the entries of these sets that the files no longer have.")
  private boolean prunes;

  @Option(
      names = "--dry-run",
      description = "Only print the difference. Needs just the read right, and no secret files.")
  private boolean isDryRun;

  @Option(
      names = "--check",
      description = "Only check the files. Needs no node, and no secret files.")
  private boolean isCheck;

  @Option(
      names = "--replace",
      description = "Take over entries of other sets or of another kind, and live services.")
  private boolean replaces;

  @Override
  public Integer call() throws IOException, ConfigException {
    require(
        set.isEmpty() || DeclaredSet.isName(set),
        "--set must be " + DeclaredSet.NAME_RULE + ", was " + set);
    List<DeclaredSet> sets = read();
    require(
        !prunes || sets.stream().noneMatch(one -> one.name().isEmpty()),
        "--prune needs to know whose entries it may remove: give --set NAME, or write 'set: NAME' in each file");
    if (isCheck) {
      int count =
          sets.stream().mapToInt(one -> one.expectations().size() + one.mutes().size()).sum();
      output.print(
          JsonFields.empty().with("entries", count), _ -> "No error. Entries: " + count + "\n");
      return Main.OK;
    }
    String path =
        (isDryRun ? "/v1/diff" : "/v1/apply") + "?prune=" + prunes + "&replace=" + replaces;
    JsonFields answer =
        api.upload(path, DeclarationWriter.write(sets).getBytes(StandardCharsets.UTF_8));
    if (answer.has("errors")) {
      throw new IOException(refusals(answer, sets));
    }
    output.print(answer, _ -> ChangeList.of(answer, isDryRun));
    return isDryRun && !answer.list("changes").isEmpty() ? DRIFT : Main.OK;
  }

  private List<DeclaredSet> read() throws IOException, ConfigException {
    var reader = new DeclarationReader(set);
    for (Path path : paths) {
      if (path.toString().equals(STANDARD_INPUT)) {
        reader.read("standard input", System.in.readNBytes(DeclarationReader.BYTES_MAX + 1));
      } else {
        filesOf(path).forEach(reader::read);
      }
    }
    List<String> problems = new ArrayList<>(reader.problems());
    List<DeclaredSet> sets =
        reader.sets().stream().map(one -> one.withSecrets(this::secretFile, problems)).toList();
    if (!problems.isEmpty()) {
      throw new ConfigException(problems.stream().map(Terminal::escape).toList());
    }
    return sets;
  }

  /** Hidden names hold other programs' files, such as workflows, or a volume's second copy. */
  private static List<Path> filesOf(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return List.of(path);
    }
    try (Stream<Path> all = Files.walk(path, FileVisitOption.FOLLOW_LINKS)) {
      return all.filter(
              file -> file.toString().matches("(?is).*\\.ya?ml") && !Files.isDirectory(file))
          .filter(file -> !path.relativize(file).toString().matches("(?s)(.*[/\\\\])?\\..*"))
          .sorted()
          .toList();
    }
  }

  /** A path is relative to the file that has it. */
  private @Nullable Path secretFile(DeclaredExpectation one) {
    Path file =
        Path.of(one.place().source())
            .resolveSibling(PrivateFiles.expandHome(one.secretFile(), System.getenv()));
    return (isCheck || isDryRun) && !Files.isReadable(file) ? null : file;
  }

  /** The node has seen one joined file, so its lines mean nothing to the user. */
  private static String refusals(JsonFields answer, List<DeclaredSet> sets) {
    Map<String, Place> places = new HashMap<>();
    for (DeclaredSet one : sets) {
      one.expectations().forEach(entry -> places.put(entry.id(), entry.place()));
      one.mutes().forEach(entry -> places.putIfAbsent(entry.id(), entry.place()));
    }
    StringBuilder text = new StringBuilder();
    for (JsonFields error : answer.objects("errors")) {
      Place place = places.getOrDefault(error.text("id"), Place.FLAG);
      text.append(Terminal.escape(place.describe(error.text("detail")))).append('\n');
    }
    return text + "Nothing was changed.";
  }
}
