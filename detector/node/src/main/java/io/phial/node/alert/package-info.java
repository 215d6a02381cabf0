/** Surveys the cluster, evaluates and stores alerts, and sends their messages. */
@org.jspecify.annotations.NullMarked
package io.phial.node.alert;
