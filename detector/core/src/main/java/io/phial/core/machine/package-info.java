/**
 * Decides whether a Kubernetes machine has fallen silent ("dark"), and which of its pods may lose
 * their traffic.
 */
package io.phial.core.machine;
