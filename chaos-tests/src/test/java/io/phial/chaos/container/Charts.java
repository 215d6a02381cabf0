package io.phial.chaos.container;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.marcnuri.helm.Helm;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs Helm on a copy of the bundled charts. Values are YAML texts, and later ones win. */
final class Charts {
  static final String NODES = "phial";

  /** The example that adds the agent to its pod. */
  static final String WEB = "examples/web";

  private final Path dir;

  /** Copies the charts into an empty directory, or aborts the test if Helm cannot run here. */
  Charts(Path dir) throws IOException {
    String system = System.getProperty("os.name") + " " + System.getProperty("os.arch");
    assumeTrue(system.equals("Linux amd64"), "the Helm library requires Linux on x86-64");
    this.dir = dir;
    URI readme = URI.create(Charts.class.getResource("helm/README.md").toString());
    try (FileSystem jar =
        readme.getScheme().equals("jar") ? FileSystems.newFileSystem(readme, Map.of()) : null) {
      copy((jar == null ? Path.of(readme) : jar.provider().getPath(readme)).getParent(), dir);
    }
    // This is what `helm dependency build` does.
    copy(dir.resolve(NODES + "/charts/phial-agent"), dir.resolve(WEB + "/charts/phial-agent"));
  }

  /**
   * Unlike {@code helm template}, the library sends lookups to the user's current Kubernetes
   * cluster. The copies find nothing. The library also omits hooks, so the copies make them
   * ordinary objects.
   */
  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        Files.createDirectories(target.getParent());
        Files.writeString(
            target,
            Files.readString(file)
                .replace("lookup \"v1\"", "pick (dict)")
                .replace("\"helm.sh/hook\"", "\"hook\""));
      }
    }
  }

  /** Returns a file of the node chart. */
  String read(String file) throws IOException {
    return Files.readString(dir.resolve(NODES).resolve(file));
  }

  /** Returns the names of the node chart's test values, for {@link #read}. */
  List<String> valueFiles() throws IOException {
    try (Stream<Path> files = Files.list(dir.resolve("phial/ci"))) {
      return files.map(file -> "ci/" + file.getFileName()).sorted().toList();
    }
  }

  /** Renders the node chart as the release rel in the namespace ns. */
  String nodes(String... values) throws IOException {
    return render(NODES, "rel", "ns", values);
  }

  /** Renders a chart. Throws Helm's message if it rejects the values. */
  String render(String chart, String release, String namespace, String... values)
      throws IOException {
    var template = new Helm(dir.resolve(chart)).template().withName(release);
    for (String text : values) {
      template.withValuesFile(
          Files.writeString(Files.createTempFile(dir, "values", ".yaml"), text));
    }
    return template.withNamespace(namespace).withKubeVersion("1.33.0").call();
  }

  /** Returns whether lint passes. Lint takes no values, so they are merged into the defaults. */
  boolean lints(String chart, String values) throws IOException {
    Path copy = Files.createTempDirectory(dir, "lint").resolve(chart);
    copy(dir.resolve(chart), copy);
    Path defaults = copy.resolve("values.yaml");
    JsonNode merged = merge(Manifests.parse(Files.readString(defaults)), Manifests.parse(values));
    Files.writeString(defaults, merged.toString());
    return !new Helm(copy).lint().strict().call().isFailed();
  }

  private static JsonNode merge(JsonNode base, JsonNode more) {
    if (base instanceof ObjectNode into && more.isObject()) {
      more.forEachEntry((key, value) -> into.set(key, merge(into.path(key), value)));
      return into;
    }
    return more;
  }
}
