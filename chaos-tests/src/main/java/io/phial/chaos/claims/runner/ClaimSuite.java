package io.phial.chaos.claims.runner;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a JUnit class whose tests measure claims. {@code phial-chaos prove} finds it if its name
 * ends in {@code Claims}.
 *
 * <p>Give the class, or else each test, a {@link Tag} that names its area. Tag the classes or tests
 * that {@code --quick} skips with {@value #SLOW}. Tests and lifecycle methods can take a {@link
 * Claims} parameter. Tests share one instance and run in their {@link org.junit.jupiter.api.Order},
 * but each must also work alone. A failed assumption means "not measured".
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag(ClaimSuite.TAG)
@ExtendWith(ClaimExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public @interface ClaimSuite {
  /** The tag of all claims. */
  String TAG = "claim";

  /** The tag of all tests in an area about size or cost. The other areas are about correctness. */
  String CAPACITY = "capacity";

  /** The tag of claims that a quick run skips. */
  String SLOW = "slow";
}
