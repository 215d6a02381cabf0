package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;

/** Servers on loopback that send exactly the bytes that a test gives, one for each character. */
final class RawServers implements Closeable {
  static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nWelcome";

  /** Serves a connection, which is closed afterwards. */
  @FunctionalInterface
  interface Behaviour {
    void serve(Socket socket) throws Exception;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<Closeable> open = new ConcurrentLinkedQueue<>();

  static String status(int code, String... headers) {
    return "HTTP/1.1 "
        + code
        + " Some\r\nConnection: close\r\nContent-Length: 0\r\n"
        + String.join("\r\n", headers)
        + (headers.length == 0 ? "\r\n" : "\r\n\r\n");
  }

  /** Answers the head of a request. */
  static Behaviour answering(UnaryOperator<String> answer) {
    return socket -> write(socket, answer.apply(readHead(socket)));
  }

  /** Sends something, and then waits until the caller gives up. */
  static Behaviour hangingAfter(String start) {
    return socket -> {
      write(socket, start);
      socket.getInputStream().readAllBytes();
    };
  }

  static String readHead(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", Math.max(0, head.length() - 4)) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("no request");
      }
      head.append((char) next);
    }
    return head.toString();
  }

  static void write(Socket socket, String bytes) throws IOException {
    socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    socket.getOutputStream().flush();
  }

  /** Starts a server, and returns its port. */
  int plain(Behaviour behaviour) throws IOException {
    return plain("127.0.0.1", behaviour);
  }

  int plain(String address, Behaviour behaviour) throws IOException {
    return serve(new ServerSocket(0, 1_000, InetAddress.getByName(address)), behaviour);
  }

  int tls(KeyManagerFactory keys, Consumer<SSLServerSocket> setUp, Behaviour behaviour)
      throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    ServerSocket server =
        context
            .getServerSocketFactory()
            .createServerSocket(0, 50, InetAddress.getLoopbackAddress());
    setUp.accept((SSLServerSocket) server);
    return serve(server, behaviour);
  }

  /** Starts openssl's server in a directory. Java's refuses a name with an underscore. */
  int openssl(Path dir, String options) throws IOException {
    String command = "openssl s_server -www -accept 127.0.0.1:0 " + options;
    Process server =
        new ProcessBuilder(command.split(" ", -1))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    open.add(server::destroy);
    BufferedReader output = server.inputReader(ISO_8859_1);
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith("ACCEPT")) {
        return Integer.parseInt(line.replaceFirst(".*:", ""));
      }
    }
    throw new IOException(command + " has not started");
  }

  /** Starts a proxy that leads each tunnel to the same port on loopback. */
  int tunnelling(Consumer<String> onHead) throws IOException {
    return plain(caller -> {
      String head = readHead(caller);
      onHead.accept(head);
      if (!head.startsWith("CONNECT")) {
        write(caller, OK);
        return;
      }
      int port = Integer.parseInt(head.split("[: ]", -1)[2]);
      try (var site = new Socket(InetAddress.getLoopbackAddress(), port)) {
        write(caller, "HTTP/1.1 200 Connection established\r\n\r\n");
        run(site, from -> from.getInputStream().transferTo(caller.getOutputStream()));
        caller.getInputStream().transferTo(site.getOutputStream());
      }
    });
  }

  /** Fills the accept queue of a port, so that the kernel drops further attempts. */
  int dark(String address, int port) throws IOException {
    var server = new ServerSocket(port, 1, InetAddress.getByName(address));
    open.add(server);
    while (true) {
      var socket = new Socket();
      open.add(socket);
      try {
        socket.connect(new InetSocketAddress(server.getInetAddress(), server.getLocalPort()), 200);
      } catch (SocketTimeoutException e) {
        return server.getLocalPort();
      }
    }
  }

  private int serve(ServerSocket server, Behaviour behaviour) {
    open.add(server);
    threads.execute(() -> {
      try {
        while (true) {
          run(server.accept(), behaviour);
        }
      } catch (IOException closed) {
        // The test is over.
      }
    });
    return server.getLocalPort();
  }

  private void run(Socket socket, Behaviour behaviour) {
    open.add(socket);
    threads.execute(() -> {
      try (socket) {
        behaviour.serve(socket);
      } catch (Exception hungUp) {
        // Callers hang up on these servers at any time.
      }
    });
  }

  @Override
  public void close() throws IOException {
    for (Closeable one : open) {
      one.close();
    }
    threads.shutdownNow();
  }
}
