package io.phial.node.probe;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpContentDecompressor;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.channels.ClosedChannelException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sends one request with Netty's codecs, and reads its answer. Confined to the channel's loop. */
// The listeners of Netty's futures report all failures.
@SuppressWarnings("FutureReturnValueIgnored")
final class HttpExchange extends SimpleChannelInboundHandler<HttpObject> {
  /** A body counts as whole once this much of it has come, after decompression. */
  private static final int BODY_MIB_MAX = 4;

  private static final int HEAD_BYTES_MAX = 100 << 10;

  /** As lenient as curl. Nothing is passed on, so an odd answer can mislead nobody else. */
  private static final HttpDecoderConfig LENIENT =
      new HttpDecoderConfig()
          .setMaxInitialLineLength(HEAD_BYTES_MAX)
          .setMaxHeaderSize(HEAD_BYTES_MAX)
          .setValidateHeaders(false)
          .setStrictLineParsing(false)
          .setUseRfc9112TransferEncoding(false)
          .setAllowDuplicateContentLengths(true);

  private final FullHttpRequest request;
  private final Predicate<HttpResponse> needsBody;
  private final Consumer<ByteBuf> onBody;
  private final Promise<HttpResponse> answer = Promise.promise();
  private @Nullable HttpResponse head;
  private long bodyBytes;

  /** Prepares it. The answer will have its trailers among its headers. */
  HttpExchange(
      FullHttpRequest request, Predicate<HttpResponse> needsBody, Consumer<ByteBuf> onBody) {
    this.request = request;
    this.needsBody = needsBody;
    this.onBody = onBody;
  }

  Future<HttpResponse> overHttp1(Channel channel) {
    return send(channel, new HttpClientCodec(LENIENT, false, false));
  }

  Future<HttpResponse> overHttp2(Channel channel) {
    Http2Settings settings = new Http2Settings().pushEnabled(false);
    channel
        .pipeline()
        .addLast(
            Http2FrameCodecBuilder.forClient()
                .initialSettings(settings.maxHeaderListSize(HEAD_BYTES_MAX))
                .gracefulShutdownTimeoutMillis(0)
                .build(),
            new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                answer.tryFail(cause);
              }
            });
    var stream = new Http2StreamChannelBootstrap(channel).open();
    stream.addListener(opened -> {
      if (opened.isSuccess()) {
        send(stream.getNow(), new Http2StreamFrameToHttpObjectCodec(false, false));
      } else {
        answer.tryFail(opened.cause());
      }
    });
    return answer.future();
  }

  private Future<HttpResponse> send(Channel channel, ChannelHandler codec) {
    channel.pipeline().addLast(codec, new HttpContentDecompressor(false, 0), this);
    channel.writeAndFlush(request).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
    return answer.future();
  }

  /** Leaves the channel bare again, as after a proxy's answer to CONNECT. */
  static void removeFrom(Channel channel) {
    channel.pipeline().remove(HttpExchange.class);
    channel.pipeline().remove(HttpContentDecompressor.class);
    channel.pipeline().remove(HttpClientCodec.class);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (part.decoderResult().isFailure()) {
      exceptionCaught(context, part.decoderResult().cause());
    } else if (head == null && part instanceof HttpResponse next && !isInterim(next)) {
      head = next;
      if (!needsBody.test(next)) {
        answer.tryComplete(next);
      }
    }
    if (head != null && !answer.future().isComplete() && part instanceof HttpContent content) {
      bodyBytes += content.content().readableBytes();
      onBody.accept(content.content());
      if (content instanceof LastHttpContent last) {
        head.headers().add(last.trailingHeaders());
        answer.tryComplete(head);
      } else if (bodyBytes > BODY_MIB_MAX << 20) {
        answer.tryComplete(head);
      }
    }
  }

  private static boolean isInterim(HttpResponse response) {
    return response.status().code() / 100 == 1 && response.status().code() != 101;
  }

  /** A server may end its answer with TLS alone, and then wait for the caller to close. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslCloseCompletionEvent) {
      context.close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    exceptionCaught(context, new ClosedChannelException());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    boolean isCut = head != null && !ProbeFailure.resultOf(cause).outcome().isAnswer();
    answer.tryFail(isCut ? ProbeFailure.noAnswer("the answer was cut off") : cause);
  }
}
