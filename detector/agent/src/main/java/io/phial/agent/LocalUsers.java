package io.phial.agent;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users who may call the local API. The kernel's table of sockets tells who owns the other end
 * of a connection (proc_net(5)). Immutable.
 *
 * @param allowed empty for all
 */
record LocalUsers(List<UserPrincipal> allowed) {
  static final LocalUsers ALL = new LocalUsers(List.of());

  private static final Path SOCKETS = Path.of("/proc/net/tcp");
  private static final Path SOCKETS_V6 = Path.of("/proc/net/tcp6");
  private static final int UID_COLUMN = 7;
  private static final int INODE_COLUMN = 9;

  /**
   * Reads names or numbers, and adds this process's user and root.
   *
   * @throws IllegalArgumentException if a user is unknown
   */
  static LocalUsers parse(String text) {
    if (text.strip().equals("*") || !Files.exists(SOCKETS)) {
      return ALL;
    }
    try {
      var users = new ArrayList<>(List.of(Files.getOwner(Path.of("/proc/self")), lookUp("0")));
      for (String name : text.split(",", -1)) {
        if (!name.isBlank()) {
          users.add(lookUp(name.strip()));
        }
      }
      return new LocalUsers(List.copyOf(users));
    } catch (IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  private static UserPrincipal lookUp(String nameOrNumber) throws IOException {
    return FileSystems.getDefault()
        .getUserPrincipalLookupService()
        .lookupPrincipalByName(nameOrNumber);
  }

  /** Returns why the caller at the other end of a connection is refused, or null. */
  @Nullable String problem(InetSocketAddress caller, InetSocketAddress agent) throws IOException {
    if (allowed.isEmpty()) {
      return null;
    }
    Optional<String> uid = ownerIn(SOCKETS, caller, agent);
    if (uid.isEmpty() && Files.exists(SOCKETS_V6)) {
      uid = ownerIn(SOCKETS_V6, caller, agent);
    }
    if (uid.isEmpty()) {
      return "keep the connection open until the answer, so that the agent can see your user";
    }
    return allowed.contains(lookUp(uid.get()))
        ? null
        : "user " + uid.get() + " may not use this agent's token; add that user to --users";
  }

  private static Optional<String> ownerIn(Path table, InetSocketAddress from, InetSocketAddress to)
      throws IOException {
    boolean isV6 = table.equals(SOCKETS_V6);
    String ends = ": " + spell(from, isV6) + " " + spell(to, isV6) + " ";
    try (Stream<String> lines = Files.lines(table, StandardCharsets.US_ASCII)) {
      return lines
          .filter(line -> line.contains(ends))
          .map(line -> line.strip().split(" +", -1))
          // A socket that its process has closed has no inode, and may be listed as root's.
          .filter(columns -> !columns[INODE_COLUMN].equals("0"))
          .map(columns -> columns[UID_COLUMN])
          .findFirst();
    }
  }

  /** The table has each 32 bits of an address in the machine's byte order. */
  private static String spell(InetSocketAddress socket, boolean isV6) {
    InetAddress address = socket.getAddress();
    ByteBuffer bytes = ByteBuffer.allocate(16).order(ByteOrder.nativeOrder());
    if (isV6 && address.getAddress().length == 4) {
      bytes.position(10).putShort((short) 0xffff);
    }
    bytes.put(address.getAddress()).flip();
    var text = new StringBuilder();
    while (bytes.hasRemaining()) {
      text.append(String.format(Locale.ROOT, "%08X", bytes.getInt()));
    }
    return text + String.format(Locale.ROOT, ":%04X", socket.getPort());
  }
}
