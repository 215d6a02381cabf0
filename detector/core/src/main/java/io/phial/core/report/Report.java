package io.phial.core.report;

import io.phial.common.Nanos;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.ProbeResult;
import java.util.List;

/**
 * One piece of evidence for a client's owner. Every protocol produces these and nothing else.
 * Immutable; callers must not modify a payload afterwards.
 *
 * <p>A plain beat may be lost, because the next one repairs it. A <i>durable report</i> may not:
 * the access node retries it until the owner has applied it and made it durable.
 */
public sealed interface Report {
  /** A report that is older than this is dropped, at its access node and at the owner. */
  long AGE_NANOS_MAX = Nanos.MINUTE;

  /** The slot of a report that is about no single client. */
  int NO_SLOT = -1;

  /** Returns whom the report is about. */
  Sender from();

  /** Returns the slot whose owner gets the report, or {@link #NO_SLOT}. */
  default int slot() {
    return from().slot();
  }

  /** Returns whether the access node retries the report after its sender has stopped waiting. */
  default boolean isRetried() {
    return true;
  }

  /** A report that carries all that its client declares. */
  sealed interface Declaring extends Report {
    /** Returns what the client declares, with its profile applied. */
    ClientSpec spec();

    @Override
    default Sender from() {
      return new Sender.Named(spec().id());
    }
  }

  /** A report for a node as a whole. */
  sealed interface ForNode extends Report {
    @Override
    default Sender from() {
      return new Sender.Named("");
    }

    @Override
    default int slot() {
      return NO_SLOT;
    }

    @Override
    default boolean isRetried() {
      return false;
    }
  }

  /**
   * A connection names its client, or declares other values. Counts as a beat.
   *
   * @param openNanos for how long the connection has been open; of two, the younger one wins
   * @param isRepeat true if the client did nothing, and the owner may just not know the connection
   */
  record Open(
      Sender.Connected from,
      ClientSpec spec,
      ConnectionDetails details,
      long openNanos,
      boolean isRepeat)
      implements Report {}

  /** A datagram client asks for a session. Counts as a beat. */
  record Register(ClientSpec spec, Caller caller) implements Declaring {
    @Override
    public boolean isRetried() {
      return false;
    }
  }

  /**
   * A beat of a registered service.
   *
   * @param payload empty to keep the previous one
   */
  record Beat(Sender from, byte[] payload) implements Report {}

  /**
   * A beat that registers its client if necessary, as over HTTP. For a job, an HTTP beat is a
   * successful run.
   *
   * @param spec an interval of 0 keeps what was declared before
   * @param protocol one lower-case word
   * @param payload empty to keep the previous one
   * @param quietMillis as in {@link Quiet}, or 0 for none
   */
  record DeclaredBeat(
      ClientSpec spec, Caller caller, String protocol, byte[] payload, int quietMillis)
      implements Declaring {

    /** The protocol of an HTTP beat whose sender is a service, so that it never counts as a run. */
    public static final String HTTP_SERVICE = "http-service";

    /** Returns the protocol that users see. */
    public String shownProtocol() {
      return protocol.equals(HTTP_SERVICE) ? "http" : protocol;
    }

    /** Also true if the next beat would come too late to repair the loss of this one. */
    @Override
    public boolean isRetried() {
      return quietMillis > 0 || spec.hasTimeout() || spec.intervalNanos() >= AGE_NANOS_MAX;
    }
  }

  /**
   * A step of a job's run, which registers the job if necessary. A durable report.
   *
   * @param spec with {@link ClientSpec#withSchedule}, or without a schedule to keep the job's. An
   *     incarnation names the run, so that a repeated step counts once.
   * @param exitCode of a failure, 1 to 255; 0 if unknown
   * @param payload empty to keep the previous one, but the end of a run drops that of an earlier
   *     run
   * @param reason of a failure; may be empty
   */
  record Run(ClientSpec spec, Caller caller, Step step, int exitCode, byte[] payload, String reason)
      implements Declaring {
    /**
     * A failure may add this to its run's incarnation, so that it counts even after that run has
     * reported a success. Twice this is still lower than any time in milliseconds.
     */
    public static final long FAILURE_OFFSET = 1L << 39;

    /** What has happened. The order gives the codes on the wire, so only append. */
    public enum Step {
      /** The run has begun. That ends no failure. */
      START,
      /** The run has ended well. */
      SUCCESS,
      /** The run has failed. */
      FAILURE,
      /** Only replaces the payload. */
      LOG
    }

    /** A step without a reason. */
    public Run(ClientSpec spec, Caller caller, Step step, int exitCode, byte[] payload) {
      this(spec, caller, step, exitCode, payload, "");
    }

    /** Returns a copy with this payload. */
    public Run with(byte[] bytes) {
      return new Run(spec, caller, step, exitCode, bytes, reason);
    }
  }

  /** Replaces the payload of a connected client. Not a beat. */
  record Payload(Sender from, byte[] payload) implements Report {}

  /** A beat that shows a connected client to use this interval, above 0, instead of its own. */
  record Interval(Sender from, int millis) implements Report {}

  /**
   * A beat that announces a silence. Until it ends, neither silence nor a closed connection causes
   * a verdict. The next beat ends it.
   *
   * @param millis 0 to 24 h
   */
  record Quiet(Sender from, int millis) implements Report {}

  /** A connection ended without a goodbye or a failure. */
  record Closed(Sender from, Cause cause) implements Report {
    /** Why a connection ended. The order gives the codes on the wire, so only append. */
    public enum Cause {
      /** It broke or the client closed it. */
      LOST,
      /** The client was sent to another node. Only its silence counts. */
      REDIRECTED,
      /** The node is stopping, or an anonymous client has named itself. */
      RELEASED
    }
  }

  /**
   * The client stops on purpose.
   *
   * @param reason may be empty
   * @param isRetirement true if an operator says it for the client
   */
  record Goodbye(Sender from, String reason, boolean isRetirement) implements Report {
    /** The client's own goodbye. */
    public Goodbye(Sender from, String reason) {
      this(from, reason, false);
    }

    /** Returns an operator's goodbye. It ends any job, but a service only while that is DEAD. */
    public static Goodbye retire(String id) {
      return new Goodbye(new Sender.Named(id), "it was forgotten, and is no longer expected", true);
    }
  }

  /** The client or its agent says that the program has failed. The reason may be empty. */
  record Failure(Sender from, String reason) implements Report {}

  /** An agent's check failed. Registers the client if it is new. Not a beat. */
  record ProbeFailed(ClientSpec spec, Caller caller, FailedCheck check) implements Declaring {

    /** The next check repeats it. */
    @Override
    public boolean isRetried() {
      return false;
    }
  }

  /** The latest results of a client's own checks. Not a beat. The next such report repeats it. */
  record Checks(Sender from, CheckResults results) implements Report {
    @Override
    public boolean isRetried() {
      return false;
    }
  }

  /**
   * A node has probed a client, or has tried to. Registers the client if it is new.
   *
   * @param failures how many failed calls in a row make the client DEAD
   * @param ageMillis how long ago the call began
   */
  record Probed(ClientSpec spec, ProbeResult result, int failures, int ageMillis)
      implements Declaring {
    /** The protocol that users see. */
    public static final String PROTOCOL = "probe";

    @Override
    public boolean isRetried() {
      return false;
    }
  }

  /**
   * A client published a message at the MQTT broker.
   *
   * @param mayRegister false if the message says nothing about a client that is not registered
   */
  record BrokerMessage(ClientSpec spec, boolean mayRegister) implements Declaring {}

  /**
   * The MQTT broker published a client's last will.
   *
   * @param isRetained true if the will is of unknown age
   */
  record Will(Sender from, boolean isRetained) implements Report {}

  /**
   * The state of the connection to the MQTT broker.
   *
   * @param generation changes whenever messages may have been missed. Its lower half changes only
   *     with the connection.
   */
  record BrokerState(boolean isConnected, long generation) implements ForNode {
    /** What a message that was lost behind a working connection adds to the generation. */
    public static final long LOST_MESSAGE = 1L << Integer.SIZE;
  }

  /** A way in which reports reach a node. The order gives the codes on the wire, so only append. */
  enum Input {
    /** The datagrams of clients that have a session. */
    DATAGRAMS,
    /** All that comes on lasting connections. */
    CONNECTIONS,
    /** HTTP requests, probes and the MQTT broker. */
    OTHERS,
    /** The registrations of datagram clients. */
    REGISTRATIONS;

    /** Returns the input that a report has come from. */
    public static Input of(Report report) {
      if (report instanceof Register) {
        return REGISTRATIONS;
      }
      return report.from() instanceof Sender.Datagram
          ? DATAGRAMS
          : report.from() instanceof Sender.Connected ? CONNECTIONS : OTHERS;
    }
  }

  /**
   * An overloaded node has dropped or refused some of an input. That is blind time for its clients.
   *
   * @param agoNanos how long ago it may have begun
   * @param waitNanos for how long the clients that it has refused will still stay away
   * @param ids at most {@link #IDS_MAX} of those. A registered client that has restarted is among
   *     them.
   */
  record Shed(Input input, long agoNanos, long waitNanos, List<String> ids) implements ForNode {
    /** So many ids fit into one packet between nodes. */
    public static final int IDS_MAX = 128;
  }

  /** A new owner asks a node to reply once it has saved the slots that it lost up to this view. */
  record Handover(long epoch) implements ForNode {}
}
