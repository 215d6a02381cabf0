package io.phial.node.ingress.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.util.ReferenceCountUtil;
import io.phial.node.auth.Authenticator;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.Denial;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.ingress.NettyConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles a connection before the WebSocket upgrade. It serves one request, either for the example
 * page or for the upgrade (RFC 6455, section 4.2). Confined to its event loop.
 */
final class UpgradeHandler extends NettyConnection {
  private static final int LINE_BYTES_MAX = 2_048;
  private static final int CONTENT_BYTES_MAX = 1_024;
  private static final String VERSION = "13";
  private static final String SUBPROTOCOL = "phial";
  private static final String TOKEN_SUBPROTOCOL = "bearer.";
  private static final Pattern ID = Pattern.compile("[?&]id=([^&]*)");

  private final WebSocketIngress ingress;
  private boolean asked;
  private int retryAfterSeconds;

  UpgradeHandler(Channel channel, WebSocketIngress ingress) {
    super(channel);
    this.ingress = ingress;
  }

  /** Installs the HTTP codecs and starts reading. */
  void start() {
    HttpDecoderConfig limits =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(LINE_BYTES_MAX)
            .setMaxHeaderSize(Authenticator.HEADER_BYTES_MAX);
    takeOver(new HttpServerCodec(limits), new HttpObjectAggregator(CONTENT_BYTES_MAX));
  }

  /** Closes a connection that sent no request in time. */
  void expel() {
    ingress.counters().connectionsExpelled.increment();
    asked = true;
    closeInOrder();
  }

  @Override
  protected void onMessage(Object message) {
    try {
      if (!asked && message instanceof FullHttpRequest request) {
        asked = true;
        onRequest(request);
      }
    } catch (RuntimeException e) {
      ingress.counters().defect(e);
      reset();
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void onRequest(FullHttpRequest request) {
    if (request.decoderResult().isFailure()) {
      ingress.counters().malformed.increment();
      refuse(
          HttpResponseStatus.BAD_REQUEST,
          request.decoderResult().cause() instanceof TooLongHttpHeaderException
              ? "headers must be at most " + Authenticator.HEADER_BYTES_MAX + " bytes"
              : "malformed HTTP request");
      return;
    }
    String token = token(request.headers());
    // A token replaces the client certificate, so the page cannot borrow its visitor's rights.
    boolean hasOwnToken = token != null && !ingress.guard().isOpen();
    String foreign =
        ingress
            .origins()
            .refusal(request.headers()::get, ConnectionGuard.tlsSession(channel()), hasOwnToken);
    if (foreign != null) {
      deny("", new Denial(Denial.Kind.FORBIDDEN, foreign, 0));
    } else if (request
        .headers()
        .containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)) {
      FullHttpRequest head = request.replace(Unpooled.EMPTY_BUFFER);
      ingress.guard().authenticate(channel(), token, checked -> upgrade(head));
    } else {
      page(request);
    }
  }

  /** Browsers cannot set headers, so they offer their token as a subprotocol. */
  private static @Nullable String token(HttpHeaders headers) {
    String token =
        subprotocols(headers)
            .filter(name -> name.startsWith(TOKEN_SUBPROTOCOL))
            .map(name -> name.substring(TOKEN_SUBPROTOCOL.length()))
            .findFirst()
            .orElse(Authenticator.bearer(headers.get(HttpHeaderNames.AUTHORIZATION)));
    return token == null || token.isBlank() ? null : token;
  }

  private static Stream<String> subprotocols(HttpHeaders headers) {
    return headers.getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL).stream()
        .flatMap(line -> Stream.of(line.split(",", -1)))
        .map(String::strip);
  }

  private void page(FullHttpRequest request) {
    if (!pathOf(request.uri()).equals("/")) {
      refuse(HttpResponseStatus.NOT_FOUND, "no such path");
    } else if (!request.method().equals(HttpMethod.GET)) {
      refuse(HttpResponseStatus.METHOD_NOT_ALLOWED, "method must be GET");
    } else if (request.uri().contains("?")
        && request.headers().get("sec-fetch-site", "").endsWith("-site")) {
      // The page beats for the id in its URL, with the visitor's network access and certificate.
      refuse(HttpResponseStatus.FORBIDDEN, "another site must not choose the options of this page");
    } else {
      respond(HttpResponseStatus.OK, "text/html; charset=utf-8", ingress.page());
    }
  }

  private void upgrade(FullHttpRequest request) {
    if (!ingress.hasRoom()) {
      ingress.counters().connectionsRefused.increment();
      refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many connections");
      return;
    }
    if (!VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
      ingress.counters().malformed.increment();
      refuse(HttpResponseStatus.UPGRADE_REQUIRED, "version must be " + VERSION);
      return;
    }
    try {
      String uri = request.uri();
      String path = pathOf(uri);
      String query = uri.length() > path.length() ? uri.substring(path.length() + 1) : null;
      WebSocketConnection.Claim claim = ingress.claim(path, query, anonymousId());
      Denial denial = admit(ingress.guard(), claim.spec().id());
      if (denial == null) {
        upgrade(request, claim);
      } else {
        deny(claim.spec().id(), denial);
      }
    } catch (InvalidParameterException | WebSocketHandshakeException e) {
      Matcher id = ID.matcher(request.uri());
      if (id.find()) {
        ingress.counters().logRefused(id.group(1), address(), String.valueOf(e.getMessage()));
      }
      ingress.counters().malformed.increment();
      refuse(HttpResponseStatus.BAD_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  private void upgrade(FullHttpRequest request, WebSocketConnection.Claim claim) {
    WebSocketDecoderConfig limits =
        WebSocketDecoderConfig.newBuilder()
            .allowExtensions(false)
            .maxFramePayloadLength(WebSocketIngress.MESSAGE_BYTES_MAX)
            .build();
    // Netty would log the offered subprotocols, and so the token, if it supports none of them.
    boolean isOffered = subprotocols(request.headers()).anyMatch(SUBPROTOCOL::equals);
    request
        .headers()
        .set(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, isOffered ? List.of(SUBPROTOCOL) : List.of());
    // This throws on an incomplete request, so count the handshake only afterwards.
    var done =
        new WebSocketServerHandshaker13(null, SUBPROTOCOL, limits).handshake(channel(), request);
    ingress.opening(1);
    done.addListener(sent ->
        dispatch(() -> {
          ingress.opening(-1);
          if (sent.isSuccess()) {
            onUpgraded(claim);
          } else {
            reset();
          }
        }));
  }

  private void onUpgraded(WebSocketConnection.Claim claim) {
    ChannelHandler wholeMessages = new WebSocketFrameAggregator(WebSocketIngress.MESSAGE_BYTES_MAX);
    ChannelPipeline pipeline = channel().pipeline();
    pipeline.addBefore(pipeline.context(this).name(), "messages", wholeMessages);
    WebSocketConnection connection =
        new WebSocketConnection(this, claim, ingress, System.nanoTime());
    handOver(connection);
    ingress.opened(this, connection);
  }

  private static String pathOf(String uri) {
    int query = uri.indexOf('?');
    return query < 0 ? uri : uri.substring(0, query);
  }

  private void deny(String id, Denial denial) {
    ingress.counters().denied(id, address(), denial);
    HttpResponseStatus status =
        switch (denial.kind()) {
          case MISSING, INVALID -> HttpResponseStatus.UNAUTHORIZED;
          case FORBIDDEN -> HttpResponseStatus.FORBIDDEN;
          case BUSY -> HttpResponseStatus.SERVICE_UNAVAILABLE;
        };
    retryAfterSeconds = (denial.retryAfterMillis() + 999) / 1_000;
    refuse(status, denial.reason());
  }

  private void refuse(HttpResponseStatus status, String why) {
    String text = HttpProblem.of(status.code(), why).encode();
    ByteBuf body = Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    respond(status, HttpProblem.CONTENT_TYPE, body);
  }

  private void respond(HttpResponseStatus status, String type, ByteBuf content) {
    var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, content);
    HttpHeaders headers = response.headers();
    headers.set(HttpHeaderNames.CONTENT_TYPE, type);
    headers.set(HttpHeaderNames.CONTENT_LENGTH, content.readableBytes());
    headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    headers.set("x-content-type-options", "nosniff");
    // A foreign page could otherwise embed the example page and have it beat for any id.
    headers.set("x-frame-options", "DENY");
    if (status.equals(HttpResponseStatus.UPGRADE_REQUIRED)) {
      headers.set(HttpHeaderNames.SEC_WEBSOCKET_VERSION, VERSION);
    } else if (status.equals(HttpResponseStatus.UNAUTHORIZED)) {
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer realm=\"phial\"");
    } else if (retryAfterSeconds > 0) {
      headers.setInt(HttpHeaderNames.RETRY_AFTER, retryAfterSeconds);
    }
    write(response);
    closeInOrder();
  }

  @Override
  protected void onClosed() {
    ingress.removeStranger(this);
  }

  @Override
  protected void onUnsent() {
    ingress.counters().unsent.increment();
  }
}
