package io.phial.membership;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** The core's test keeps {@code gossip} and {@code wire} free of the world. */
class PurityTest {
  private static final JavaClasses LIBRARY =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.phial.membership");

  @Test
  void shouldKeepNoStaticVariable() {
    fields().that().areStatic().should().beFinal().check(LIBRARY);
  }

  @Test
  void shouldKeepTheProtocolApartFromTheNetwork() {
    noClasses()
        .that()
        .resideInAnyPackage("..gossip", "..wire")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.phial.membership.net")
        .check(LIBRARY);
  }
}
