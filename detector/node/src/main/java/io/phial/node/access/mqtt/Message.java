package io.phial.node.access.mqtt;

/**
 * A status message for a subscriber.
 *
 * @param topic the topic to publish on
 * @param payload the content; must not be modified afterwards
 * @param qos 0 or 1
 * @param retain the retain flag of the PUBLISH packet
 */
record Message(String topic, byte[] payload, int qos, boolean retain) {}
