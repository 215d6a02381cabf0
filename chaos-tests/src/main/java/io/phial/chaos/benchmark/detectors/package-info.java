/**
 * Published failure detectors and Phial's behind one base class, for comparison only. Each instance
 * monitors one sender.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.benchmark.detectors;
