package io.phial.node.datagram;

import io.netty.channel.unix.Buffer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A preallocated array of {@code struct mmsghdr} that holds datagrams and their addresses in the
 * 64-bit Linux layout ({@code recvmmsg(2)}, {@code recvmsg(2)}, {@code ip(7)}, {@code ipv6(7)}).
 * Not thread-safe.
 */
final class MessageVector {
  private static final int HEADER = 64;
  private static final int NAME_AT = 0;
  private static final int NAME_BYTES_AT = 8;
  private static final int PARTS_AT = 16;
  private static final int PART_COUNT_AT = 24;
  private static final int LENGTH_AT = 56;

  private static final int PART = 16;
  private static final int PART_BYTES_AT = 8;

  /** The size of {@code sockaddr_in6}, the larger address type. */
  private static final int NAME_BYTES = 28;

  private static final int NAME = 32;
  private static final int INET6 = 10;

  private final SocketCalls calls = new SocketCalls();
  private final int capacity;
  private final int dataBytes;
  private final ByteBuffer memory;
  private final long address;
  private final int parts;
  private final int names;
  private final int data;
  private int count;

  /** Allocates space for {@code capacity} datagrams of up to {@code dataBytes} each. */
  MessageVector(int capacity, int dataBytes) {
    this.capacity = capacity;
    this.dataBytes = dataBytes;
    this.parts = capacity * HEADER;
    this.names = parts + capacity * PART;
    this.data = names + capacity * NAME;
    this.memory =
        ByteBuffer.allocateDirect(data + capacity * dataBytes).order(ByteOrder.nativeOrder());
    this.address = Buffer.memoryAddress(memory);
    for (int i = 0; i < capacity; i++) {
      memory.putLong(i * HEADER + NAME_AT, address + nameOf(i));
      memory.putInt(i * HEADER + NAME_BYTES_AT, NAME_BYTES);
      memory.putLong(i * HEADER + PARTS_AT, address + partOf(i));
      memory.putLong(i * HEADER + PART_COUNT_AT, 1);
      memory.putLong(partOf(i), address + dataOf(i));
      memory.putLong(partOf(i) + PART_BYTES_AT, dataBytes);
    }
  }

  private int partOf(int message) {
    return parts + message * PART;
  }

  private int nameOf(int message) {
    return names + message * NAME;
  }

  private int dataOf(int message) {
    return data + message * dataBytes;
  }

  /**
   * Reads a batch from a socket.
   *
   * @return the number of datagrams, or the negated {@code errno}
   */
  int receive(int socket) {
    for (int i = 0; i < count; i++) {
      // The kernel overwrote this with the length of the sender's address.
      memory.putInt(i * HEADER + NAME_BYTES_AT, NAME_BYTES);
    }
    int received = calls.receive(socket, address, capacity);
    count = Math.max(0, received);
    return received;
  }

  /** Copies a datagram; returns its length. */
  int read(int message, byte[] into) {
    int length = memory.getInt(message * HEADER + LENGTH_AT);
    memory.get(dataOf(message), into, 0, length);
    return length;
  }

  InetSocketAddress sender(int message) {
    int name = nameOf(message);
    int port = (memory.get(name + 2) & 0xff) << 8 | (memory.get(name + 3) & 0xff);
    boolean wide = memory.getShort(name) == INET6;
    byte[] host = new byte[wide ? 16 : 4];
    memory.get(name + (wide ? 8 : 4), host);
    try {
      InetAddress found = InetAddress.getByAddress(host);
      if (found instanceof Inet6Address && found.isLinkLocalAddress()) {
        // A link-local address is unusable without its interface.
        found = Inet6Address.getByAddress(null, host, memory.getInt(name + 24));
      }
      return new InetSocketAddress(found, port);
    } catch (UnknownHostException e) {
      throw new AssertionError("an address of " + host.length + " bytes", e);
    }
  }

  boolean isFull() {
    return count == capacity;
  }

  /** Adds a reply to a datagram in another vector. This vector must not be full. */
  void addAnswer(MessageVector received, int message, byte[] answer) {
    int nameBytes = received.memory.getInt(message * HEADER + NAME_BYTES_AT);
    memory.put(nameOf(count), received.memory, received.nameOf(message), nameBytes);
    memory.putInt(count * HEADER + NAME_BYTES_AT, nameBytes);
    memory.put(dataOf(count), answer);
    memory.putLong(partOf(count) + PART_BYTES_AT, answer.length);
    count++;
  }

  /** Sends all datagrams and clears the vector. */
  void send(int socket, DatagramPort.Receiver told) {
    int done = 0;
    while (done < count) {
      long from = address + (long) done * HEADER;
      int sent = calls.send(socket, from, count - done);
      if (sent > 0) {
        done += sent;
      } else if (sent == SocketCalls.AGAIN) {
        told.onUnsent(count - done);
        break;
      } else {
        // The first datagram failed (port 0, a firewall or no route). Try the rest.
        told.onUnsent(1);
        done++;
      }
    }
    count = 0;
  }
}
