package io.phial.bench;

/** One failure detector's state for many clients that beat once per second. Not thread-safe. */
interface Fleet {
  /** Nanoseconds in a second. Virtual time starts here. */
  long SECOND = 1_000_000_000L;

  /** The sample window size of the other detectors. */
  int WINDOW = 200;

  /** Records a beat and returns phi at a later time. */
  double beat(int client, long nanos, long laterNanos);

  /** Returns the root object for measuring memory. It holds the clients' ids. */
  Object memory();

  /** Returns a typical client id. */
  static String id(int client) {
    return "client-" + client;
  }

  /** Creates the clients of the detector with this name. */
  static Fleet of(String detector, int clients) {
    return switch (detector) {
      case "phial-object" -> ObjectFleet.phial();
      case "phial" -> new ShardFleet(clients);
      case "cassandra" -> ObjectFleet.cassandra(clients);
      case "hazelcast" -> ObjectFleet.hazelcast(clients);
      case "pekko" -> ObjectFleet.pekko(clients);
      default -> throw new IllegalArgumentException("unknown detector " + detector);
    };
  }
}
