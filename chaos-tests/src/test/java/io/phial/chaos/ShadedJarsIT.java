package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares each shaded jar with its SBOM. */
final class ShadedJarsIT {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "../detector/agent/target/phial-agent",
        "../detector/controller/target/phial-controller",
        "../detector/node/target/phial",
        "../cluster-demo/target/phial-demo",
        "target/phial-chaos"
      })
  void shouldContainALicenceTextForEveryLibrary(String artifact) throws IOException {
    List<String> files;
    try (ZipFile jar = new ZipFile(artifact + ".jar")) {
      files = jar.stream().map(ZipEntry::getName).toList();
    }
    assertThat(files)
        .contains(
            "META-INF/licenses/phial/LICENSE", "META-INF/licenses/jackson-core/META-INF/NOTICE");
    List<String> withText =
        files.stream()
            .filter(file -> file.matches("META-INF/licenses/.*/LICENSE(\\.\\w+)?"))
            .map(file -> file.split("/", -1)[2])
            .toList();
    JsonNode sbom = new ObjectMapper().readTree(new File(artifact + ".cdx.json"));
    assertThat(sbom.findValuesAsText("name")).contains("phial-phi", "jackson-core");
    for (JsonNode library : sbom.path("components")) {
      String name = library.path("name").asText();
      // Phial's own licence is the text of Apache-2.0.
      if (!library.path("licenses").findValuesAsText("id").contains("Apache-2.0")) {
        assertThat(withText)
            .withFailMessage("add src/main/resources/META-INF/licenses/%s/LICENSE", name)
            .anyMatch(name::startsWith);
      }
    }
  }
}
