/** Everything that Phial writes to the Kubernetes API. */
package io.phial.node.kubernetes;
