package io.phial.core.wire;

/** A frame about clients rather than membership. It can travel in an {@link Envelope}. */
public sealed interface ClientFrame extends Frame
    permits BrokerReport,
        BrokerReport.Ack,
        Envelope.Receipt,
        ForwardedBeats,
        ForwardedBeatWithPayload,
        ForwardedSilenceAnnouncement,
        TicketedFrame,
        UnknownSessions,
        NewIntervals {
  /** The id of the node that created the frame. */
  String sender();
}
