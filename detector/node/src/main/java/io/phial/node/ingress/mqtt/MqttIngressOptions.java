package io.phial.node.ingress.mqtt;

import io.phial.node.ingress.ConnectionIngress;

/**
 * Limits of the MQTT ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param connectionsMax connection limit; further connections are closed immediately
 * @param keepAliveSecondsMax longest keep-alive assigned to MQTT 5 clients
 * @param messageBytesMax packet size limit
 * @param payloadBytesMax payload size limit
 * @param beatGapNanosMin packets closer together than this are acknowledged but do not count as
 *     beats
 */
public record MqttIngressOptions(
    String host,
    int port,
    int connectionsMax,
    int keepAliveSecondsMax,
    int messageBytesMax,
    int payloadBytesMax,
    long beatGapNanosMin)
    implements ConnectionIngress.Options {}
