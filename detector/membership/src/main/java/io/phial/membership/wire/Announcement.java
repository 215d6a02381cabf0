package io.phial.membership.wire;

import static io.phial.common.Bounds.check;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.MalformedFrameException;
import io.phial.common.WirePrimitives;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a node says about itself, and may change while it runs.
 *
 * @param revision rises with each change in one process. The incarnation cannot serve for this,
 *     because it also travels in frames that carry no announcement
 * @param isHealthy false while the application's own check fails
 */
public record Announcement(long revision, boolean isHealthy, Map<String, String> metadata) {
  /** With this much, the rumour about a node still fits beside a beat. */
  static final int METADATA_BYTES_MAX = 200;

  /** The revision and the flag. */
  private static final int HEAD_BYTES_MAX = 10;

  /** The head, the metadata, and a second byte for the length of one long text. */
  static final int BYTES_MAX = HEAD_BYTES_MAX + METADATA_BYTES_MAX + 1;

  /** That of a node which has said nothing. It takes no bytes. */
  public static final Announcement NONE = new Announcement(0, true, Map.of());

  /** Copies the metadata, and checks its size. */
  public Announcement {
    metadata = Map.copyOf(metadata);
    int bytes = bytesOf(metadata);
    check(bytes <= METADATA_BYTES_MAX, "metadata", "at most 200 bytes", bytes);
  }

  /** Returns the next revision, with other metadata. */
  public Announcement withMetadata(Map<String, String> next) {
    return new Announcement(revision + 1, isHealthy, next);
  }

  /** Returns the next revision, with another health. */
  public Announcement withHealth(boolean next) {
    return new Announcement(revision + 1, next, metadata);
  }

  private static int bytesOf(Map<String, String> metadata) {
    return metadata.entrySet().stream()
        .mapToInt(
            it -> 2 + it.getKey().getBytes(UTF_8).length + it.getValue().getBytes(UTF_8).length)
        .sum();
  }

  int bytesMax() {
    return revision == 0 ? 0 : HEAD_BYTES_MAX + bytesOf(metadata) + 1;
  }

  byte[] toBytes() {
    if (revision == 0) {
      return new byte[0];
    }
    ByteBuffer out = ByteBuffer.allocate(BYTES_MAX);
    WirePrimitives.writeNumber(revision, out);
    out.put((byte) (isHealthy ? 0 : 1));
    new TreeMap<>(metadata)
        .forEach((key, value) -> {
          WirePrimitives.writeString(key, out);
          WirePrimitives.writeString(value, out);
        });
    return Arrays.copyOf(out.array(), out.position());
  }

  static Announcement read(ByteBuffer in) throws MalformedFrameException {
    if (!in.hasRemaining()) {
      return NONE;
    }
    long revision = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    boolean isHealthy = WirePrimitives.readByte(in) == 0;
    Map<String, String> metadata = new HashMap<>();
    while (in.hasRemaining()) {
      metadata.put(WirePrimitives.readString(in), WirePrimitives.readString(in));
    }
    if (revision == 0 || bytesOf(metadata) > METADATA_BYTES_MAX) {
      throw new MalformedFrameException("bad announcement");
    }
    return new Announcement(revision, isHealthy, metadata);
  }
}
