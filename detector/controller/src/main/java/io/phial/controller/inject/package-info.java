/**
 * The admission webhook that adds the agent to new pods. It imports nothing of the controller,
 * which asks it which pods should have a sidecar.
 */
@org.jspecify.annotations.NullMarked
package io.phial.controller.inject;
