package io.phial.node;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Setting;
import io.phial.node.config.Settings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that dependencies between the node's packages point one way. */
class NodeLayeringTest {
  private static JavaClasses classes;

  @BeforeAll
  static void read() {
    classes =
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.phial.node");
  }

  /** The order of {@code docs/contributing/architecture.md}: a package uses only those after it. */
  @Test
  void shouldPointOneWay() {
    List<String> above = new ArrayList<>(List.of("io.phial.node.cli.."));
    noClasses()
        .that()
        .resideInAPackage("io.phial.node")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(above.get(0))
        .check(classes);
    above.add("io.phial.node");
    for (String name :
        "importer kubernetes alert query api ingress probe routing admin owner auth availability events view cluster gossip database replication sockets eventloop outbound datagram limits logging metrics config process"
            .split(" ", -1)) {
      String layer = "io.phial.node." + name + "..";
      noClasses()
          .that()
          .resideInAPackage(layer)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(above.toArray(String[]::new))
          .check(classes);
      above.add(layer);
    }
  }

  @Test
  void shouldKeepHazelcastBehindItsPort() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.phial.node.cluster..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("com.hazelcast..", "io.vertx.spi.cluster.hazelcast..")
        .check(classes);
  }

  @Test
  void shouldKeepSqlInOnePackage() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.phial.node.database..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.sql..", "org.sqlite..")
        .check(classes);
  }

  @Test
  void shouldKeepTheCommandLineLibraryOut() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.phial.node.cli..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("picocli..")
        .check(classes);
  }

  /** A setting that no code reads would silently have no effect. */
  @Test
  void shouldReadEverySetting() {
    List<String> unread = new ArrayList<>();
    for (JavaClass settings : classes) {
      if (settings.getName().startsWith(NodeConfig.class.getName())) {
        for (JavaField component : settings.getFields()) {
          if (component.getModifiers().contains(JavaModifier.STATIC)
              || component.getName().equals("values")) {
            continue;
          }
          JavaMethod accessor = settings.getMethod(component.getName());
          boolean isRead =
              accessor.getAccessesToSelf().stream()
                  .anyMatch(access -> !access.getOriginOwner().equals(settings));
          if (!isRead) {
            unread.add(settings.getSimpleName() + "." + component.getName());
          }
        }
      }
    }
    for (JavaField setting : classes.get(Settings.class).getFields()) {
      if (setting.getRawType().isEquivalentTo(Setting.class)
          && setting.getAccessesToSelf().stream()
              .allMatch(access -> access.getOriginOwner().equals(setting.getOwner()))) {
        unread.add(setting.getName());
      }
    }
    assertThat(unread).isEmpty();
  }
}
