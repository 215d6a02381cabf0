package io.phial.chaos.benchmark.qos;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.Endpoint;
import io.phial.node.owner.RecordingWriter;
import java.io.IOException;
import java.io.Writer;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code phial-chaos record}: records a network between two hosts, without a node. */
@Command(
    name = "record",
    mixinStandardHelpOptions = true,
    description = {
      "Records beats over your own network for 'qos --trace'. Needs no Phial node.",
      "Run it with --listen and --out on one host, and with --send on one or more others.",
      "The beats are plain UDP datagrams, and the receiver accepts them from anybody."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {"0:done", "1:no beat arrived", "2:bad usage, address or file"})
public final class RecordCommand extends Subcommand {
  private static final String NAME = "[A-Za-z0-9._-]{1,64}";
  private static final Pattern BEAT = Pattern.compile("(" + NAME + "),([0-9]{1,15}),([0-9]{1,15})");

  @Option(names = "--listen", paramLabel = "HOST:PORT", description = "Receive at this address.")
  private @Nullable String listen;

  @Option(names = "--out", paramLabel = "FILE", description = "New CSV file, up to 4 million rows.")
  private @Nullable Path out;

  @Option(names = "--send", paramLabel = "HOST:PORT", description = "Send to this receiver.")
  private @Nullable String send;

  @Option(names = "--name", description = "This sender's unique name (default: random).")
  private String name = "sender-" + Long.toHexString(System.nanoTime() & 0xFFFFFF);

  @Option(names = "--interval-ms", paramLabel = "MS", description = "Beat interval (default 1000).")
  private int intervalMillis = 1_000;

  @Option(names = "--seconds", description = "Time to run (default 3600). Ctrl-C keeps the beats.")
  private int seconds = 3_600;

  @Override
  public Integer call() throws InterruptedException {
    require((listen == null) != (send == null), "give either --listen or --send");
    require((listen == null) == (out == null), "--listen and --out must be given together");
    require(intervalMillis > 0, "--interval-ms must be 1 or more, was " + intervalMillis);
    require(seconds > 0, "--seconds must be 1 or more, was " + seconds);
    require(
        name.matches(NAME), "--name must be 1 to 64 letters, digits, '.', '_' or '-', was " + name);
    try {
      return out == null
          ? send(address("--send", send))
          : receive(address("--listen", listen), out);
    } catch (FileAlreadyExistsException e) {
      throw usage("--out " + out + " exists already");
    } catch (FileSystemException e) {
      throw usage("--out " + out + " cannot be created; check its directory and your rights");
    } catch (IOException e) {
      throw usage("cannot record at " + (out == null ? send : listen) + ": " + e.getMessage());
    }
  }

  private InetSocketAddress address(String option, @Nullable String text) {
    try {
      Endpoint endpoint = Endpoint.parse(String.valueOf(text));
      InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
      require(!address.isUnresolved(), option + ": unknown host " + endpoint.host());
      return address;
    } catch (IllegalArgumentException e) {
      throw usage(option + " must be HOST:PORT, was " + text);
    }
  }

  private int send(InetSocketAddress receiver) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    long epochMillis = System.currentTimeMillis();
    long beats = Math.max(1, seconds * 1_000L / intervalMillis);
    long failed = 0;
    try (DatagramSocket socket = new DatagramSocket()) {
      for (long sequence = 0; sequence < beats; sequence++) {
        long dueNanos = startNanos + TimeUnit.MILLISECONDS.toNanos(sequence * intervalMillis);
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
        // The due time stands for the send time, so that the sender's own pauses count as delay.
        long sentMillis = epochMillis + sequence * intervalMillis;
        byte[] beat = (name + "," + sequence + "," + sentMillis).getBytes(US_ASCII);
        try {
          socket.send(new DatagramPacket(beat, beat.length, receiver));
        } catch (IOException e) {
          failed++; // a link that is down belongs in the recording
        }
      }
    }
    say("sent " + (beats - failed) + " of " + beats + " beats as " + name);
    return 0;
  }

  private int receive(InetSocketAddress local, Path file) throws IOException {
    long startNanos = System.nanoTime();
    long epochMicros = System.currentTimeMillis() * 1_000;
    RecordingWriter lines = new RecordingWriter();
    int rows = 0;
    long ignored = 0;
    try (DatagramSocket socket = new DatagramSocket(local);
        Writer csv = Files.newBufferedWriter(file, StandardOpenOption.CREATE_NEW)) {
      socket.setSoTimeout(100);
      csv.write(lines.header("us"));
      say("recording at " + listen + " for " + seconds + " s");
      while (System.nanoTime() - startNanos < TimeUnit.SECONDS.toNanos(seconds)
          && rows < RecordedTrace.UNSORTED_ROWS_MAX) {
        DatagramPacket packet = new DatagramPacket(new byte[128], 128);
        try {
          socket.receive(packet);
        } catch (SocketTimeoutException e) {
          continue;
        }
        long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos) + epochMicros;
        Matcher beat = BEAT.matcher(new String(packet.getData(), 0, packet.getLength(), US_ASCII));
        if (beat.matches()) {
          csv.write(lines.row(beat.group(1), beat.group(2), beat.group(3), Long.toString(micros)));
          csv.flush();
          rows++;
        } else {
          ignored++;
        }
      }
    }
    say("wrote " + rows + " beats to " + file + " and ignored " + ignored + " other datagrams");
    return rows > 0 ? 0 : 1;
  }
}
