package io.phial.core;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Checks that the core and the pure packages below it have no clock, sockets, threads, randomness
 * or upward dependencies.
 */
class CorePurityTest {
  private static final JavaClasses CORE =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(
              "io.phial.core",
              "io.phial.phi.model",
              "io.phial.common",
              "io.phial.protocol",
              "io.phial.membership.gossip",
              "io.phial.membership.wire");

  private static final Set<String> BYTE_HELPERS =
      Set.of(
          "java.io.ByteArrayOutputStream",
          "java.io.ByteArrayInputStream",
          "java.io.DataOutputStream",
          "java.io.DataInputStream",
          "java.io.IOException",
          "java.io.EOFException",
          "java.io.UncheckedIOException",
          "java.io.Serializable",
          // Only as the owner of print methods that the compiler names in throwable classes.
          "java.io.PrintStream");

  @TestFactory
  Stream<DynamicTest> shouldNotReachForTheWorld() {
    return Stream.of(
        noPackage("io.vertx..", "return what is to be done through an outbox; node does it"),
        noPackage("com.hazelcast..", "the view comes in as a value from node"),
        noPackage("io.phial.membership.net..", "take what gossip knows as a value"),
        noPackage("java.net..", "use io.phial.Endpoint, which never resolves"),
        noPackage("java.nio.channels..", "frames come in as bytes and leave by an outbox"),
        noPackage("java.util.concurrent..", "core is single writer; node owns the threads"),
        noPackage("java.util.logging..", "publish an event; node logs it"),
        noPackage("org.slf4j..", "publish an event; node logs it"),
        noType(Set.of("java.lang.Thread", "java.util.Timer"), "node calls onTick(nowNanos)"),
        noType(
            Set.of("java.util.Random", "java.util.SplittableRandom", "java.security.SecureRandom"),
            "take a java.util.random.RandomGenerator in the constructor"),
        noType(
            Set.of("java.time.Clock", "java.time.Instant", "java.time.LocalDateTime"),
            "take long nowNanos as an argument"),
        noStreams(),
        noCall(System.class, "nanoTime", "take long nowNanos as an argument"),
        noCall(System.class, "currentTimeMillis", "take the epoch as an argument"),
        noCall(Math.class, "random", "take a java.util.random.RandomGenerator in the constructor"));
  }

  private static DynamicTest noPackage(String packages, String instead) {
    return DynamicTest.dynamicTest(
        packages,
        () ->
            ArchRuleDefinition.noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAPackage(packages)
                .because(instead)
                .check(CORE));
  }

  private static DynamicTest noType(Set<String> names, String instead) {
    return DynamicTest.dynamicTest(
        names.toString(), () -> noClassUses("one of " + names, names::contains, instead));
  }

  private static DynamicTest noStreams() {
    return DynamicTest.dynamicTest(
        "java.io",
        () ->
            noClassUses(
                "java.io",
                name -> name.startsWith("java.io.") && !BYTE_HELPERS.contains(name),
                "use byte arrays or java.nio.ByteBuffer"));
  }

  private static void noClassUses(
      String what, java.util.function.Predicate<String> isBanned, String instead) {
    DescribedPredicate<JavaClass> banned =
        DescribedPredicate.describe(what, type -> isBanned.test(type.getName()));
    ArchRuleDefinition.noClasses()
        .should()
        .dependOnClassesThat(banned)
        .because(instead)
        .check(CORE);
  }

  private static DynamicTest noCall(Class<?> owner, String method, String instead) {
    return DynamicTest.dynamicTest(
        owner.getSimpleName() + "." + method,
        () ->
            ArchRuleDefinition.noClasses()
                .should()
                .callMethod(owner, method)
                .because(instead)
                .check(CORE));
  }

  @TestFactory
  Stream<DynamicTest> shouldPointOneWay() {
    return Stream.of(
        layer("placement", "shard", "report", "routing", "owner"),
        layer("shard", "report", "routing", "owner"),
        layer("report", "routing", "owner"),
        layer("routing", "owner"),
        layer("replication", "shard", "report", "routing", "owner", "alert"),
        layer("health", "alert", "report", "routing", "owner"));
  }

  private static DynamicTest layer(String from, String... banned) {
    String[] packages =
        Stream.of(banned).map(p -> "io.phial.core." + p + "..").toArray(String[]::new);
    return DynamicTest.dynamicTest(
        from,
        () ->
            ArchRuleDefinition.noClasses()
                .that()
                .resideInAPackage("io.phial.core." + from + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packages)
                .because("layers are placement <- shard <- report <- routing <- owner")
                .check(CORE));
  }
}
