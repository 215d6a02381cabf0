/** Decides whether a Kubernetes machine is dark, and which of its pods may lose their traffic. */
package io.phial.core.machine;
