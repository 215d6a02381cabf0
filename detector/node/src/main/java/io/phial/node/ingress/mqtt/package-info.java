/** MQTT 3.1.1 and 5: keep-alives as beats. */
@org.jspecify.annotations.NullMarked
package io.phial.node.ingress.mqtt;
