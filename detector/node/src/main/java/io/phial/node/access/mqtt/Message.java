package io.phial.node.access.mqtt;

/**
 * A status on its way to a subscriber.
 *
 * @param topic where
 * @param payload what; not changed afterwards
 * @param qos 0 or 1
 * @param retain the retain flag of the PUBLISH packet
 */
record Message(String topic, byte[] payload, int qos, boolean retain) {}
