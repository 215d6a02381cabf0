/** Surveys the cluster for alerts, and delivers their messages. */
@org.jspecify.annotations.NullMarked
package io.phial.node.alert;
