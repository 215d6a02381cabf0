package io.phial.chaos;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Module dependencies point one way: chaos, demo, node, core, and then the libraries. */
class LayeringTest {
  private static JavaClasses classes;

  @BeforeAll
  static void importEverything() {
    // The shaded jars repeat each other's classes, and the rules need no library's classes.
    Set<String> seen = new HashSet<>();
    classes =
        ArchConfiguration.withThreadLocalScope(configuration -> {
          configuration.setResolveMissingDependenciesFromClassPath(false);
          return new ClassFileImporter()
              .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
              .withImportOption(file -> seen.add(file.asURI().toString().replaceFirst("^.*!/", "")))
              .importPackages("io.phial");
        });
  }

  @Test
  void shouldPointOneWayBetweenModules() {
    // An empty layer fails the rule, so renaming a package cannot silently disable it.
    layeredArchitecture()
        .consideringOnlyDependenciesInAnyPackage("io.phial..")
        .layer("phi")
        .definedBy("io.phial.phi..")
        .layer("common")
        .definedBy("io.phial", "io.phial.common..")
        .layer("protocol")
        .definedBy("io.phial.protocol..")
        .layer("membership")
        .definedBy("io.phial.membership..")
        .layer("core")
        .definedBy("io.phial.core..")
        .layer("client")
        .definedBy("io.phial.client..", "io.phial.spring..")
        .optionalLayer("testkit")
        .definedBy("io.phial.testkit..")
        .optionalLayer("agent")
        .definedBy("io.phial.agent..")
        .layer("node")
        .definedBy("io.phial.node..")
        .layer("harness")
        .definedBy("io.phial.harness..")
        .layer("demo")
        .definedBy("io.phial.demo..")
        .layer("chaos")
        .definedBy("io.phial.chaos..")
        .whereLayer("chaos")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("testkit")
        .mayOnlyBeAccessedByLayers("chaos")
        .whereLayer("phi")
        .mayNotAccessAnyLayer()
        .whereLayer("harness")
        .mayNotAccessAnyLayer()
        .whereLayer("demo")
        .mayOnlyBeAccessedByLayers("chaos")
        .whereLayer("node")
        .mayOnlyBeAccessedByLayers("demo", "chaos")
        .whereLayer("core")
        .mayOnlyBeAccessedByLayers("node", "demo", "chaos")
        .whereLayer("membership")
        .mayOnlyBeAccessedByLayers("core", "node", "demo", "chaos")
        .whereLayer("agent")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("client")
        .mayOnlyBeAccessedByLayers("agent", "node", "demo", "chaos")
        .check(classes);
  }

  @Test
  void shouldHaveNoCycleBetweenPackages() {
    slices().matching("io.(**)").should().beFreeOfCycles().check(classes);
  }

  @Test
  void shouldKeepTheBenchmarksApartFromTheSimulatorAndTheChecker() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .layer("benchmarks")
        .definedBy("io.phial.chaos.benchmark..")
        .layer("checker")
        .definedBy("io.phial.chaos.checker..", "io.phial.chaos.simulator")
        .whereLayer("benchmarks")
        .mayNotAccessAnyLayer()
        .whereLayer("checker")
        .mayNotAccessAnyLayer()
        .check(classes);
  }

  /** Reads the sources, because the agent and the controller are not on this class path. */
  @Test
  void shouldGiveEachShippedTypeItsOwnName() throws IOException {
    List<String> names = new ArrayList<>();
    try (var modules = Files.newDirectoryStream(Path.of("../detector"))) {
      for (Path module : modules) {
        Path sources = module.resolve("src/main/java");
        if (Files.exists(sources) && !module.endsWith("bench") && !module.endsWith("testkit")) {
          try (var files = Files.walk(sources)) {
            files.forEach(file -> names.add(file.getFileName().toString()));
          }
        }
      }
    }
    assertThat(names)
        .filteredOn(name -> name.matches("[A-Z].*"))
        .contains("Shard.java")
        .doesNotHaveDuplicates();
  }

  @Test
  void shouldLeaveNoClassOutsideTheModules() {
    assertThat(classes)
        .allMatch(c ->
            c.getPackageName()
                .matches(
                    "io\\.phial(\\.(phi|common|protocol|membership|core|client|spring|agent|node|harness|demo|chaos|testkit).*)?"));
  }

  @Test
  void shouldKeepTheClaimModelFreeOfTheRest() {
    noClasses()
        .that()
        .resideInAnyPackage("io.phial.chaos.claims.runner..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.phial.core..",
            "io.phial.membership..",
            "io.phial.client..",
            "io.phial.node..",
            "io.phial.demo..",
            "io.phial.chaos.claims")
        .check(classes);
  }
}
