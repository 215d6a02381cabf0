package io.phial.node.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.transport.Transport;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Vert.x's JDK transport with the {@link PeerGate} on every connection. */
final class GatedBusTransport implements Transport {
  private static final int WAITING_MAX = 64;

  private final PeerGate gate;
  private final PeerGate.Waiting waiting;

  GatedBusTransport(PeerGate gate) {
    this.gate = gate;
    this.waiting = gate.new Waiting(WAITING_MAX);
  }

  @Override
  public String name() {
    return "nio";
  }

  @Override
  public boolean available() {
    return true;
  }

  @Override
  public @Nullable Throwable unavailabilityCause() {
    return null;
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    return new NioTransport() {
      @Override
      public ChannelFactory<? extends Channel> channelFactory(boolean domain) {
        return with(super.channelFactory(domain), ProofWriter::new);
      }

      @Override
      public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domain) {
        return with(super.serverChannelFactory(domain), Acceptor::new);
      }
    };
  }

  private static <C extends Channel> ChannelFactory<C> with(
      ChannelFactory<C> factory, Supplier<ChannelHandler> handler) {
    return () -> {
      C channel = factory.newChannel();
      channel.pipeline().addFirst(handler.get());
      return channel;
    };
  }

  private final class ProofWriter extends ChannelOutboundHandlerAdapter {
    @Override
    public void connect(
        ChannelHandlerContext context, SocketAddress to, SocketAddress from, ChannelPromise done) {
      // The proof waits in the channel's buffer and leaves with the first message.
      var unusedWrite = context.write(Unpooled.wrappedBuffer(gate.proof(to)));
      var unusedConnect = context.connect(to, from, done);
    }
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext server, Object accepted) {
      var connection = (SocketChannel) accepted;
      connection.pipeline().addFirst(new ProofReader(connection));
      server.fireChannelRead(connection);
    }
  }

  private final class ProofReader extends ByteToMessageDecoder {
    private final SocketChannel connection;
    private final Runnable close;
    private @Nullable ScheduledFuture<?> timeout;

    ProofReader(SocketChannel connection) {
      this.connection = connection;
      this.close =
          () -> {
            var unused = connection.pipeline().firstContext().close();
          };
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      timeout =
          context.executor().schedule(close, PeerGate.PROOF_MILLIS_MAX, TimeUnit.MILLISECONDS);
      waiting.add(close, connection.remoteAddress().getAddress());
      context.fireChannelActive();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() >= PeerGate.PROOF_BYTES) {
        byte[] proof = ByteBufUtil.getBytes(in.readSlice(PeerGate.PROOF_BYTES));
        if (gate.admits(
            proof, connection.remoteAddress().getAddress(), connection.localAddress())) {
          context.pipeline().remove(this);
        } else {
          in.skipBytes(in.readableBytes());
          close.run();
        }
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      close.run(); // Vert.x would log every reset
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
      waiting.remove(close);
      if (timeout != null) {
        timeout.cancel(false);
      }
    }
  }
}
