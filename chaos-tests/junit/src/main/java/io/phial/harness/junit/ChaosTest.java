package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A test that gets a new {@link Cluster} and its {@link Workload} as parameters, as do its {@code
 * BeforeEach} and {@code AfterEach} methods. The cluster closes after the test. A failed test keeps
 * the logs, writes an HTML timeline and prints its seed. The test has the tag {@code chaos}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Test
@Tag("chaos")
@ExtendWith(ChaosExtension.class)
public @interface ChaosTest {
  /** The number of members, 1 to 50. */
  int members() default 3;

  /** How the members are kept apart. */
  Isolation isolation() default Isolation.PROCESSES;

  /**
   * Whether the test fails if the machine cannot provide the isolation. With false it is skipped,
   * and the build passes without it.
   */
  boolean required() default true;
}
