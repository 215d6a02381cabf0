package io.phial.testkit;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Fuzzes decoders with random bytes and with truncated, mutated, extended or spliced valid
 * messages. The same seed produces the same bytes.
 */
public final class Fuzz {
  /** A decoder's fixed allocation allowance, on top of a multiple of its input size. */
  private static final long SPARE_BYTES = 512 << 10;

  private static final int SHARE = 200;
  private static final int RANDOM_BYTES_MAX = 300;

  // Boundary values for length and count fields.
  private static final byte[] EXTREMES = {-1, 127, -128, 0, 1};

  private final SplittableRandom random;

  /** The decoder under test. */
  @FunctionalInterface
  public interface Decoder {
    /** Reads the bytes. */
    void decode(byte[] bytes) throws Exception;
  }

  /** Creates a deterministic fuzzer. */
  public Fuzz(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Returns the next input, usually a mutation of one of the valid messages. */
  public byte[] bytes(List<byte[]> valid) {
    if (random.nextInt(10) == 0) {
      return random(RANDOM_BYTES_MAX);
    }
    byte[] bytes = valid.get(random.nextInt(valid.size()));
    for (int i = random.nextInt(3); i >= 0; i--) {
      bytes = changed(bytes, valid);
    }
    return bytes;
  }

  private byte[] random(int bytesMax) {
    byte[] bytes = new byte[random.nextInt(bytesMax)];
    random.nextBytes(bytes);
    return bytes;
  }

  private byte[] changed(byte[] bytes, List<byte[]> valid) {
    if (bytes.length == 0) {
      return random(RANDOM_BYTES_MAX);
    }
    int at = random.nextInt(bytes.length);
    return switch (random.nextInt(6)) {
      case 0 -> Arrays.copyOf(bytes, at);
      case 1 ->
          joined(Arrays.copyOf(bytes, at), random(8), Arrays.copyOfRange(bytes, at, bytes.length));
      case 2 -> joined(bytes, random(RANDOM_BYTES_MAX));
      case 3 -> {
        byte[] other = valid.get(random.nextInt(valid.size()));
        int from = random.nextInt(other.length + 1);
        yield joined(Arrays.copyOf(bytes, at), Arrays.copyOfRange(other, from, other.length));
      }
      case 4 -> {
        byte[] result = bytes.clone();
        int until = Math.min(bytes.length, at + 1 + random.nextInt(8));
        Arrays.fill(result, at, until, EXTREMES[random.nextInt(EXTREMES.length)]);
        yield result;
      }
      default -> {
        byte[] result = bytes.clone();
        result[at] ^= (byte) (1 << random.nextInt(8));
        yield result;
      }
    };
  }

  private static byte[] joined(byte[]... parts) {
    byte[] result = new byte[Arrays.stream(parts).mapToInt(part -> part.length).sum()];
    int at = 0;
    for (byte[] part : parts) {
      System.arraycopy(part, 0, result, at, part.length);
      at += part.length;
    }
    return result;
  }

  /**
   * Runs a decoder on one input.
   *
   * @param declared the exception types it may throw
   * @throws AssertionError if it throws anything else or allocates far more than the input size,
   *     which indicates an unchecked length field
   */
  public static void check(byte[] bytes, Decoder decoder, Class<?>... declared) {
    long bytesMax = SPARE_BYTES + (long) SHARE * bytes.length;
    // The first call of a decoder also pays for loading its classes.
    if (allocated(bytes, decoder, declared) > bytesMax) {
      long allocated = allocated(bytes, decoder, declared);
      if (allocated > bytesMax) {
        throw new AssertionError(allocated + " bytes allocated for " + Arrays.toString(bytes));
      }
    }
  }

  private static long allocated(byte[] bytes, Decoder decoder, Class<?>... declared) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    try {
      decoder.decode(bytes);
    } catch (Exception | OutOfMemoryError | StackOverflowError e) {
      if (Arrays.stream(declared).noneMatch(type -> type.isInstance(e))) {
        throw new AssertionError("input " + Arrays.toString(bytes) + " caused " + e, e);
      }
    }
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
