package io.phial.chaos.container;

import com.marcnuri.helm.Helm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/** Extracts the bundled charts for Helm. The Helm library supports only Linux on x86-64. */
final class Charts implements AutoCloseable {
  private static final String KUBERNETES = "1.33.0";

  private final Path dir;
  private int copies;

  /** Copies the charts to a directory that {@link #close} removes. */
  Charts() throws IOException {
    dir = Files.createTempDirectory("phial-charts");
    URL listed = Charts.class.getResource("helm/README.md");
    if (listed == null) {
      throw new IOException("no charts in this program");
    }
    try {
      lay(listed.toURI());
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
    replaceLookups();
    copy(agent(), web().resolve("charts/phial-agent")); // as `helm dependency build` leaves it
  }

  /**
   * Unlike {@code helm template}, the library sends lookups to the user's current Kubernetes
   * cluster. These copies find only the Secrets given to {@link #pretendInstalled}.
   */
  private void replaceLookups() throws IOException {
    try (Stream<Path> all = Files.walk(dir)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Files.writeString(
            file,
            Files.readString(file)
                .replaceAll(
                    "lookup \"v1\" \"Secret\" \\S+ (\\S+)",
                    "dig $1 (dict) (\\$.Files.Get \"installed.yaml\" | fromYaml)")
                .replace("lookup \"v1\"", "pick (dict)"));
      }
    }
  }

  /** Makes the node chart find these Secrets, as if {@code release} had installed them. */
  void pretendInstalled(String release, List<Map<String, Object>> secrets) throws IOException {
    Object owner = Map.of("annotations", Map.of("meta.helm.sh/release-name", release));
    Map<String, Object> byName = new HashMap<>();
    for (Map<String, Object> secret : secrets) {
      String name = String.valueOf(Manifests.map(secret.get("metadata")).get("name"));
      byName.put(name, Map.of("metadata", owner, "data", Manifests.map(secret.get("data"))));
    }
    Files.writeString(nodes().resolve("installed.yaml"), new Yaml().dump(byName));
  }

  private void lay(URI listed) throws IOException {
    if (listed.getScheme().equals("file")) {
      copy(Path.of(listed).resolveSibling(""), dir);
      return;
    }
    try (FileSystem jar = FileSystems.newFileSystem(listed, Map.of())) {
      String inside = listed.toString().replaceFirst(".*!", "");
      copy(jar.getPath(inside).resolveSibling(""), dir);
    }
  }

  /** Returns why Helm is unavailable, or empty if it is available. */
  static Optional<String> missing() {
    boolean fits =
        System.getProperty("os.arch").equals("amd64")
            && System.getProperty("os.name").equals("Linux");
    return fits ? Optional.empty() : Optional.of("the Helm library requires Linux on x86-64");
  }

  /** The chart of the nodes. */
  Path nodes() {
    return dir.resolve("phial");
  }

  private Path agent() {
    return dir.resolve("phial-agent");
  }

  /** The example that adds the agent to its pod. */
  Path web() {
    return dir.resolve("examples/web");
  }

  /** Returns the test values files of the node chart. */
  List<Path> valueSets() throws IOException {
    try (Stream<Path> files = Files.list(nodes().resolve("ci"))) {
      return files.sorted().toList();
    }
  }

  /** A file of values with this text. */
  Path values(String text) throws IOException {
    return Files.writeString(dir.resolve("values-" + copies++ + ".yaml"), text);
  }

  /** Renders the pods for container tests, with values from a class path resource. */
  Manifests pods(Path chart, String release, String namespace, String resource, Path... more)
      throws IOException {
    try (InputStream in = Charts.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IOException("no resource " + resource);
      }
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      List<Path> files = new ArrayList<>(List.of(values(text)));
      files.addAll(List.of(more));
      return new Manifests(render(chart, release, namespace, files.toArray(Path[]::new)));
    }
  }

  /**
   * Renders a chart.
   *
   * @throws RuntimeException with Helm's message if it rejects the values
   */
  String render(Path chart, String release, String namespace, Path... values) {
    var template = new Helm(chart).template().withName(release).withNamespace(namespace);
    for (Path file : values) {
      template.withValuesFile(file);
    }
    return template.withKubeVersion(KUBERNETES).call();
  }

  /** Returns whether lint passes. Lint takes no values, so they are merged into the defaults. */
  boolean lints(Path chart, Path... values) throws IOException {
    Path copy = dir.resolve("lint-" + copies++).resolve(chart.getFileName().toString());
    copy(chart, copy);
    Path defaults = copy.resolve("values.yaml");
    Map<String, Object> merged = read(defaults);
    for (Path file : values) {
      merge(merged, read(file));
    }
    Files.writeString(defaults, new Yaml().dump(merged));
    return !new Helm(copy).lint().strict().call().isFailed();
  }

  private static Map<String, Object> read(Path file) throws IOException {
    return Manifests.map(new Yaml().load(Files.readString(file)));
  }

  private static void merge(Map<String, Object> into, Map<String, Object> more) {
    more.forEach(
        (key, value) -> {
          if (value instanceof Map && into.get(key) instanceof Map) {
            merge(Manifests.map(into.get(key)), Manifests.map(value));
          } else {
            into.put(key, value);
          }
        });
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path path : (Iterable<Path>) all::iterator) {
        Path target = to.resolve(from.relativize(path).toString());
        if (Files.isDirectory(path)) {
          Files.createDirectories(target);
        } else {
          Files.copy(path, target);
        }
      }
    }
  }

  @Override
  public void close() {
    remove(dir);
  }

  /** Removes a directory with all that is in it. */
  static void remove(Path dir) {
    try (Stream<Path> all = Files.walk(dir)) {
      all.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
