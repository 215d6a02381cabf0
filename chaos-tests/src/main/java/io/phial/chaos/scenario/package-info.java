/** Scenario files: reads them, plays them on a simulated or real cluster, and judges the result. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.scenario;
