/** Runs the claims as JUnit tests, and reports their numbers as text, JSON, Markdown and HTML. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.claims.runner;
