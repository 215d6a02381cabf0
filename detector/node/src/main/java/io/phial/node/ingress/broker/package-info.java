/** Takes beats from an existing MQTT broker and publishes verdicts to it. */
@org.jspecify.annotations.NullMarked
package io.phial.node.ingress.broker;
