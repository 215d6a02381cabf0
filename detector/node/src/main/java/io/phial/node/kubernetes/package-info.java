/** What a node does for Kubernetes, and the programs of the chart's hooks. */
package io.phial.node.kubernetes;
