package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasModifiers;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the library jars against the table of supported types in docs/reference/sdk.md. */
class PublicApiIT {
  /** These are public only for Phial's other packages. */
  private static final String INTERNAL =
      "io\\.phial\\.((phi\\.model|common|protocol|membership\\.(gossip|wire|net))\\..*|client\\.(FailedChecks|access\\.(?!CredentialsBuilder).*)"
          + "|harness\\.(Host|Leftovers|NetLab|PortBlock|TimelinePage))";

  static List<String> modules() throws IOException {
    return rows().map(row -> row[2]).distinct().toList();
  }

  @ParameterizedTest
  @MethodSource("modules")
  void shouldListEveryPublicType(String module) throws IOException {
    assertThat(visibleTypes(module).filter(JavaClass::isTopLevelClass).map(JavaClass::getName))
        .containsExactlyInAnyOrderElementsOf(
            rows()
                .filter(row -> row[2].equals(module) && !row[4].isEmpty())
                .flatMap(row -> Stream.of(row[4].split(",", -1)).map(name -> row[3] + "." + name))
                .toList());
  }

  @ParameterizedTest
  @MethodSource("modules")
  void shouldShowNoInternalTypeInASignature(String module) throws IOException {
    for (JavaClass type : visibleTypes(module).toList()) {
      Set<JavaClass> shown = new HashSet<>(type.getAllRawSuperclasses());
      shown.addAll(type.getAllRawInterfaces());
      type.getMembers().stream()
          .filter(PublicApiIT::isVisible)
          .forEach(member -> shown.addAll(member.getAllInvolvedRawTypes()));
      assertThat(shown)
          .as("types that %s shows", type.getName())
          .filteredOn(used -> used.getName().startsWith("io.phial."))
          .allMatch(PublicApiIT::isSupported);
    }
  }

  @Test
  void shouldKeepTheMembershipLibrarySmall() throws IOException {
    long bytes = 0;
    for (String module : List.of("common", "phi", "membership")) {
      Path folder = Path.of("../detector", module, "target");
      try (var jars = Files.newDirectoryStream(folder, "phial-*{[0-9],SNAPSHOT}.jar")) {
        bytes += Files.size(jars.iterator().next());
      }
    }
    assertThat(bytes).isLessThan(400_000);
  }

  private static Stream<String[]> rows() throws IOException {
    return Files.readAllLines(Path.of("../docs/reference/sdk.md")).stream()
        .filter(line -> line.startsWith("| `phial-"))
        .map(line -> line.replaceAll("[` ]", "").split("\\|", -1));
  }

  /** Finds the jar by its module name, which checks that name too. */
  private static Stream<JavaClass> visibleTypes(String module) throws IOException {
    Path[] folders =
        Stream.of(
                "../detector/common",
                "../detector/phi",
                "../detector/protocol",
                "../detector/membership",
                "../detector/client",
                "../detector/spring-boot-starter",
                "harness",
                "junit")
            .map(folder -> Path.of(folder, "target"))
            .toArray(Path[]::new);
    for (Path folder : folders) {
      try (var jars = Files.newDirectoryStream(folder, "phial-*{[0-9],SNAPSHOT}.jar")) {
        for (Path path : jars) {
          if (ModuleFinder.of(path).find(module).isPresent()) {
            try (JarFile jar = new JarFile(path.toFile())) {
              return new ClassFileImporter()
                  .importJar(jar).stream().filter(PublicApiIT::isSupported);
            }
          }
        }
      }
    }
    throw new AssertionError("no jar has the module name " + module);
  }

  private static boolean isSupported(JavaClass type) {
    return isVisible(type)
        && !type.getName().matches(INTERNAL)
        && type.getEnclosingClass().map(PublicApiIT::isSupported).orElse(true);
  }

  private static boolean isVisible(HasModifiers element) {
    return element.getModifiers().contains(JavaModifier.PUBLIC)
        || element.getModifiers().contains(JavaModifier.PROTECTED);
  }
}
