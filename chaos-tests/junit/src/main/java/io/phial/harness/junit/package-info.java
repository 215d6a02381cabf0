/** The JUnit Jupiter extension of the chaos harness. See docs/chaos-testing.md. */
@org.jspecify.annotations.NullMarked
package io.phial.harness.junit;
