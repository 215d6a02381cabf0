package io.phial.node.datagram;

import io.netty.channel.unix.Buffer;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A classic BPF program that selects which of a port's sockets receives a datagram ({@code
 * SO_ATTACH_REUSEPORT_CBPF} in {@code socket(7)}; McCanne and Jacobson 1993). Without it, the
 * kernel selects by sender address.
 */
final class ReusePortSteering {
  private static final int SOL_SOCKET = 1;
  private static final int ATTACH = 51;

  private static final int LOAD_WORD = 0x20;
  private static final int JUMP_IF_EQUAL = 0x15;
  private static final int AND = 0x54;
  private static final int MODULO = 0x94;
  private static final int RETURN_IT = 0x16;
  private static final int RETURN = 0x06;

  /** An invalid socket index, which leaves the choice to the kernel. */
  private static final int NONE = -1;

  private static final int INSTRUCTIONS = 6;
  private static final int INSTRUCTION_BYTES = 8;

  private ReusePortSteering() {}

  /** As {@link DatagramPort#steer}. */
  static void attach(Socket socket, int mask, int sockets) throws IOException {
    ByteBuffer program = memory(INSTRUCTIONS * INSTRUCTION_BYTES);
    instruction(program, LOAD_WORD, 0, 0);
    instruction(program, JUMP_IF_EQUAL, 3, 0);
    instruction(program, AND, 0, mask);
    instruction(program, MODULO, 0, sockets);
    instruction(program, RETURN_IT, 0, 0);
    instruction(program, RETURN, 0, NONE);
    ByteBuffer option = memory(2 * Long.BYTES);
    option.putShort(0, (short) INSTRUCTIONS);
    option.putLong(Long.BYTES, Buffer.memoryAddress(program));
    try {
      socket.setRawOpt(SOL_SOCKET, ATTACH, option);
    } finally {
      // The option holds only the program's address, so keep the buffer reachable.
      Reference.reachabilityFence(program);
    }
  }

  private static ByteBuffer memory(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.nativeOrder());
  }

  /** Appends an instruction. A true comparison jumps over {@code skipped} instructions. */
  private static void instruction(ByteBuffer program, int code, int skipped, int operand) {
    program.putShort((short) code).put((byte) skipped).put((byte) 0).putInt(operand);
  }
}
