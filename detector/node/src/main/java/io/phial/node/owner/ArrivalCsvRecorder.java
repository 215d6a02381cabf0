package io.phial.node.owner;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.shard.ArrivalListener;
import io.phial.node.config.PrivateFiles;
import io.phial.node.config.StartException;
import io.vertx.core.Future;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.varhandle.MpscVarHandleArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the arrivals of beats to a CSV file for {@code phial-chaos qos --trace}, on a thread of
 * its own. Thread-safe.
 *
 * <p>A client's sequence restarts at 0 whenever the silence before a beat says nothing about the
 * network, for example after a restart or a dropped line. The reader then does not judge that gap.
 */
public final class ArrivalCsvRecorder implements ArrivalListener {
  /** Keeps the file below the 4 million lines that the reader can sort. */
  public static final long BYTES_MAX = 80_000_000;

  private static final Logger LOG = LoggerFactory.getLogger(ArrivalCsvRecorder.class);
  private static final int CLIENTS_MAX = 10_000;
  private static final int ROW_BYTES_MAX = 512;
  private static final int WAITING_MAX = 16_384;
  private static final long PAUSE_NANOS = 50_000_000;

  private record Arrival(String id, int beats, long sinceNanos, long nowNanos) {}

  private record Written(long sequence, long nowNanos) {}

  private final Path file;
  private final long bytesMax;
  private final Counter dropped;
  private final MpscVarHandleArrayQueue<Arrival> waiting =
      new MpscVarHandleArrayQueue<>(WAITING_MAX);
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final long epochOffsetNanos = System.currentTimeMillis() * 1_000_000 - System.nanoTime();
  private volatile boolean isRecording = true;

  // These are confined to the writing thread.
  private final RecordingWriter csv = new RecordingWriter();
  private final Map<String, Written> latest = new HashMap<>();
  private long bytes;

  /**
   * Opens the file and starts the writing thread.
   *
   * @throws StartException if the file cannot be opened
   */
  public static ArrivalCsvRecorder open(Path file, long bytesMax, MeterRegistry meters) {
    try {
      PrivateFiles.open(file, StandardOpenOption.APPEND).close();
      dropUnfinishedRow(file);
      OutputStream out = new BufferedOutputStream(new FileOutputStream(file.toFile(), true));
      ArrivalCsvRecorder recorder = new ArrivalCsvRecorder(file, bytesMax, meters);
      Thread thread = new Thread(() -> recorder.run(out), "phial-record");
      thread.setDaemon(true);
      thread.start();
      return recorder;
    } catch (IOException e) {
      throw new StartException("node.record cannot be opened: " + e, e);
    }
  }

  /** A crash or a full disk can leave half a line, which would spoil the next one. */
  private static void dropUnfinishedRow(Path file) throws IOException {
    try (RandomAccessFile rows = new RandomAccessFile(file.toFile(), "rw")) {
      byte[] tail = new byte[(int) Math.min(ROW_BYTES_MAX, rows.length())];
      rows.seek(rows.length() - tail.length);
      rows.readFully(tail);
      int end = new String(tail, ISO_8859_1).lastIndexOf('\n') + 1;
      if (end > 0) {
        rows.setLength(rows.length() - tail.length + end);
      }
    }
  }

  private ArrivalCsvRecorder(Path file, long bytesMax, MeterRegistry meters) {
    this.file = file;
    this.bytesMax = bytesMax;
    this.bytes = file.toFile().length();
    this.dropped = meters.counter("phial_table_full", "table", "recording");
  }

  @Override
  public void onArrival(String id, int beats, long sinceNanos, long nowNanos) {
    if (isRecording && !waiting.offer(new Arrival(id, beats, sinceNanos, nowNanos))) {
      dropped.increment();
    }
  }

  /** Writes the waiting beats and closes the file. */
  public Future<Void> stop() {
    isRecording = false;
    return Future.fromCompletionStage(closed);
  }

  private void run(OutputStream out) {
    try (out) {
      if (bytes == 0) {
        write(out, csv.header("ms"));
      }
      while (bytes < bytesMax && (isRecording || !waiting.isEmpty())) {
        Arrival next = waiting.poll();
        if (next == null) {
          out.flush();
          LockSupport.parkNanos(PAUSE_NANOS);
        } else {
          write(out, next);
        }
      }
      LOG.info("stopped recording to {} at {} of at most {} bytes", file, bytes, bytesMax);
    } catch (IOException e) {
      LOG.warn("stopped recording, because node.record {} failed: {}", file, e.getMessage());
    } finally {
      isRecording = false;
      closed.complete(null);
    }
  }

  private void write(OutputStream out, Arrival beat) throws IOException {
    Written before = latest.get(beat.id());
    if (before == null && latest.size() == CLIENTS_MAX) {
      dropped.increment();
      return;
    }
    boolean goesOn = before != null && before.nowNanos() == beat.sinceNanos();
    long sequence =
        goesOn ? Objects.requireNonNull(before).sequence() + Math.max(1, beat.beats()) : 0;
    latest.put(beat.id(), new Written(sequence, beat.nowNanos()));
    BigDecimal millis = BigDecimal.valueOf((epochOffsetNanos + beat.nowNanos()) / 1_000, 3);
    write(out, csv.row(beat.id(), Long.toString(sequence), "", millis.toPlainString()));
  }

  private void write(OutputStream out, String line) throws IOException {
    byte[] encoded = line.getBytes(UTF_8);
    out.write(encoded);
    bytes += encoded.length;
  }
}
