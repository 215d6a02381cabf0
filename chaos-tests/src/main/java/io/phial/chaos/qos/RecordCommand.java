package io.phial.chaos.qos;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.core.wire.Endpoint;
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
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code phial-chaos record}: records a network between two hosts, without a node. */
@Command(
    name = "record",
    mixinStandardHelpOptions = true,
    description = {
      "Records beats over your own network for 'qos --trace'. Needs no Phial node.",
      "Run it with --listen and --out on one host, and with --send on one or more others."
          + " The beats are plain UDP datagrams, and the receiver accepts them from anybody."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:done",
      "1:no beat arrived",
      "2:bad usage, or the address or file is unusable"
    })
public final class RecordCommand implements Callable<Integer> {
  private static final String NAME = "[A-Za-z0-9._-]{1,64}";
  private static final Pattern BEAT = Pattern.compile(NAME + ",[0-9]{1,15},[0-9]{1,15}");
  private static final int WAIT_MILLIS = 100;

  @Spec private @Nullable CommandSpec spec;

  @Option(names = "--listen", paramLabel = "HOST:PORT", description = "Receive at this address.")
  private @Nullable String listen;

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description = "The new CSV file of the receiver. It takes at most 4 million beats.")
  private @Nullable Path out;

  @Option(names = "--send", paramLabel = "HOST:PORT", description = "Send to this receiver.")
  private @Nullable String send;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "This sender's name in the file, different for each (default: random).")
  private String name = "sender-" + Long.toHexString(System.nanoTime() & 0xFFFFFF);

  @Option(
      names = "--interval-ms",
      paramLabel = "MS",
      defaultValue = "1000",
      description = "Time between beats, 1 or more (default ${DEFAULT-VALUE}).")
  private int intervalMillis;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "3600",
      description = "How long to run (default ${DEFAULT-VALUE}). Ctrl-C keeps the beats so far.")
  private int seconds;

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
    int rows = 0;
    long ignored = 0;
    try (DatagramSocket socket = new DatagramSocket(local);
        Writer csv = Files.newBufferedWriter(file, StandardOpenOption.CREATE_NEW)) {
      socket.setSoTimeout(WAIT_MILLIS);
      csv.write("client,sequence,sent_ms,arrived_us\n");
      say("recording at " + listen + " for " + seconds + " s");
      while (System.nanoTime() - startNanos < TimeUnit.SECONDS.toNanos(seconds)
          && rows < RecordedTrace.UNSORTED_ROWS_MAX) {
        String beat = next(socket);
        long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos) + epochMicros;
        if (beat != null && BEAT.matcher(beat).matches()) {
          csv.write(beat + "," + micros + "\n");
          csv.flush();
          rows++;
        } else if (beat != null) {
          ignored++;
        }
      }
    }
    say("wrote " + rows + " beats to " + file + " and ignored " + ignored + " other datagrams");
    return rows > 0 ? 0 : 1;
  }

  private static @Nullable String next(DatagramSocket socket) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[128], 128);
    try {
      socket.receive(packet);
      return new String(packet.getData(), 0, packet.getLength(), US_ASCII);
    } catch (SocketTimeoutException e) {
      return null;
    }
  }

  private void say(String line) {
    Objects.requireNonNull(spec).commandLine().getErr().append(line).append('\n').flush();
  }

  private void require(boolean holds, String problem) {
    if (!holds) {
      throw usage(problem);
    }
  }

  private ParameterException usage(String message) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
  }
}
