/** Logs to stderr as text or JSON. Depends only on Phial's settings. */
@org.jspecify.annotations.NullMarked
package io.phial.node.logging;
