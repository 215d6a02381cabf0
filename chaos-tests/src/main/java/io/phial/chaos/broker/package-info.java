/** Claims about devices that publish through an MQTT broker. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.broker;
