package io.phial.node.cluster;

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
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Vert.x's JDK transport with the {@link PeerAuthenticator} on every connection. */
final class AuthenticatedBusTransport implements Transport {
  private static final int WAITING_MAX = 64;

  private final PeerAuthenticator authenticator;
  private final PeerAuthenticator.Waiting waiting;

  AuthenticatedBusTransport(PeerAuthenticator authenticator) {
    this.authenticator = authenticator;
    this.waiting = authenticator.new Waiting(WAITING_MAX);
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
        return with(super.channelFactory(domain), Caller::new);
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

  /** Tells Vert.x of a connection only when the other end has proved the key. */
  private final class Caller extends ChannelOutboundHandlerAdapter {
    @Override
    public void connect(
        ChannelHandlerContext context, SocketAddress to, SocketAddress from, ChannelPromise done) {
      Channel channel = context.channel();
      var peer = (InetSocketAddress) to;
      byte[] greeting = authenticator.greeting(peer);
      ProofReader reader =
          new ProofReader(channel) {
            @Override
            boolean onProof(byte[] answer) {
              if (!authenticator.isAnswer(answer, greeting, peer.getAddress())) {
                return false;
              }
              send(channel, authenticator.answer(answer));
              channel.pipeline().remove(this);
              return done.trySuccess();
            }
          };
      channel.pipeline().addFirst(reader);
      channel
          .closeFuture()
          .addListener(closed -> done.tryFailure(new IOException(to + " did not prove the key")));
      context
          .connect(to, from)
          .addListener(connected -> {
            if (connected.isSuccess()) {
              send(channel, greeting);
            } else {
              done.tryFailure(connected.cause());
            }
          });
    }
  }

  private static void send(Channel channel, byte[] proof) {
    // Bypasses the handlers of Vert.x.
    var _ = channel.pipeline().firstContext().writeAndFlush(Unpooled.wrappedBuffer(proof));
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext server, Object accepted) {
      var connection = (SocketChannel) accepted;
      connection.pipeline().addFirst(new Called(connection));
      server.fireChannelRead(connection);
    }
  }

  private final class Called extends ProofReader {
    private final SocketChannel connection;
    private byte @Nullable [] answer;

    Called(SocketChannel connection) {
      super(connection);
      this.connection = connection;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      waiting.add(close, connection.remoteAddress().getAddress());
      super.channelActive(context);
    }

    @Override
    boolean onProof(byte[] proof) {
      InetAddress from = connection.remoteAddress().getAddress();
      if (answer == null
          && authenticator.isGreeting(proof, from, connection.localAddress().getPort())) {
        answer = authenticator.answer(proof);
        send(connection, answer);
        return true;
      } else if (answer != null && authenticator.isAnswer(proof, answer, from)) {
        connection.pipeline().remove(this);
        return true;
      }
      return false;
    }
  }

  /** Passes nothing on until it removes itself. Closes the connection if that takes too long. */
  private abstract class ProofReader extends ByteToMessageDecoder {
    final Runnable close;
    private @Nullable ScheduledFuture<?> timeout;

    ProofReader(Channel connection) {
      this.close =
          () -> {
            var _ = connection.pipeline().firstContext().close();
          };
    }

    /** Returns false to close the connection. */
    abstract boolean onProof(byte[] proof);

    @Override
    public void channelActive(ChannelHandlerContext context) {
      timeout =
          context
              .executor()
              .schedule(close, PeerAuthenticator.PROOF_MILLIS_MAX, TimeUnit.MILLISECONDS);
      context.fireChannelActive();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() >= PeerAuthenticator.PROOF_BYTES
          && !onProof(ByteBufUtil.getBytes(in.readSlice(PeerAuthenticator.PROOF_BYTES)))) {
        in.skipBytes(in.readableBytes());
        close.run();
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
