package io.phial.node.probe;

import static io.phial.node.probe.Authority.CA;
import static io.phial.node.probe.RawServers.OK;
import static io.phial.node.probe.RawServers.answering;
import static io.phial.node.probe.RawServers.hangingAfter;
import static io.phial.node.probe.RawServers.readHead;
import static io.phial.node.probe.RawServers.status;
import static io.phial.node.probe.RawServers.write;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.util.NetUtil;
import io.phial.node.ingress.Await;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.KeyCertOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.NetworkInterface;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import javax.net.ssl.SSLServerSocket;

/** Odd and broken servers, and what a probe has to say about each. */
final class Zoo {
  /** The addresses of the names. Those without any do not resolve. */
  static final Map<String, String> NAMES =
      Map.ofEntries(
          Map.entry("shop.test", "127.0.0.1"),
          Map.entry("shop.test.", "127.0.0.1"),
          Map.entry("www.shop.test", "127.0.0.1"),
          Map.entry("a.b.shop.test", "127.0.0.1"),
          Map.entry("my_app.shop.test", "127.0.0.1"),
          Map.entry("my_app.test", "127.0.0.1"),
          Map.entry("intranet", "127.0.0.1"),
          Map.entry("other.test", "127.0.0.1"),
          Map.entry("two.test", "127.0.0.2,127.0.0.1"),
          Map.entry("dual.test", "[::1],127.0.0.1"),
          Map.entry("missing.invalid", ""),
          Map.entry("servfail.invalid", ""),
          Map.entry("hangs.invalid", ""));

  private static final String PASSES = "";
  private static final String TIMED_OUT = "NO_ANSWER timed out after 2s";
  private static final String CUT_OFF = "NO_ANSWER the answer was cut off";
  private static final String CLOSED = "NO_ANSWER connection closed without an answer";
  private static final String NOT_HTTP = "BAD_ANSWER the answer is not HTTP";
  private static final String EXPIRED = "BAD_ANSWER the certificate has expired";
  private static final String OTHER_NAME = "BAD_ANSWER the certificate is for another name";
  private static final String UNTRUSTED = "BAD_ANSWER the certificate is not trusted";
  private static final String HEAD = "HTTP/1.1 200 OK\r\n";
  private static final String CHUNKED = HEAD + "Transfer-Encoding: chunked\r\n\r\n";

  /**
   * One server.
   *
   * @param result how the probe's outcome and cause begin, or empty if it passes
   */
  record Animal(String name, String url, String result) {
    boolean hangs() {
      return result.equals(TIMED_OUT) || url.contains("hangs.invalid");
    }
  }

  final List<Animal> animals = new ArrayList<>();
  private final Vertx vertx;
  private final RawServers servers;
  private final Authority authority;

  /** Starts all servers. Callers must then trust what the authority does. */
  Zoo(Vertx vertx, RawServers servers, Authority authority) throws Exception {
    this.vertx = vertx;
    this.servers = servers;
    this.authority = authority;
    addNamesAndAddresses();
    addStatuses();
    addHeaders();
    addBodies();
    addRedirects();
    addCookies();
    issueCertificates();
    addCertificates();
    addHandshakes();
  }

  private void add(String name, String url, String result) {
    animals.add(new Animal(name, url, result));
  }

  private void add(String name, RawServers.Behaviour behaviour, String result) throws IOException {
    add(name, "http://shop.test:" + servers.plain(behaviour) + "/in/start", result);
  }

  private void answer(String name, String answer, String result) throws IOException {
    add(name, answering(request -> answer), result);
  }

  private void addNamesAndAddresses() throws IOException {
    int port = servers.plain(answering(request -> OK));
    add("unknown-name", "http://missing.invalid/", "NO_ANSWER no such host");
    add("name-server-fails", "http://servfail.invalid/", "NO_ANSWER no answer from the name");
    add("name-server-hangs", "http://hangs.invalid/", "NO_ANSWER no answer from the name");
    add("final-dot", "http://shop.test.:" + port, PASSES);
    add("name-in-capitals", "http://SHOP.test:" + port, PASSES);
    add("ipv4", "http://127.0.0.1:" + port, PASSES);
    if (NetworkInterface.getByInetAddress(NetUtil.LOCALHOST6) != null) {
      add("ipv6", "http://[::1]:" + servers.plain("::1", answering(request -> OK)), PASSES);
    }
    add("ipv6-refuses", "http://dual.test:" + port, PASSES);
    add("first-address-refuses", "http://two.test:" + port, PASSES);
    int second = servers.dark("127.0.0.2", servers.plain(answering(request -> OK)));
    add("first-address-dark", "http://two.test:" + second, PASSES);
    add("all-addresses-refuse", "http://two.test:1", "PORT_CLOSED connection refused");
    add("dark", "http://shop.test:" + servers.dark("127.0.0.1", 0), TIMED_OUT);
    add("closes-at-once", socket -> {}, CLOSED);
    add("resets", socket -> socket.setSoLinger(!readHead(socket).isEmpty(), 0), CLOSED);
    add("never-answers", hangingAfter(""), TIMED_OUT);
  }

  private void addStatuses() throws IOException {
    for (int code : List.of(200, 201, 204, 206, 299)) {
      answer("status-" + code, status(code), PASSES);
    }
    for (int code : List.of(401, 404, 429, 500, 503, 999)) {
      answer("status-" + code, status(code), "BAD_ANSWER answered " + code);
    }
    for (int code : List.of(100, 102, 103)) {
      answer("interim-" + code, "HTTP/1.1 " + code + " Wait\r\n\r\n" + OK, PASSES);
    }
    answer("interim-then-error", "HTTP/1.1 102 Wait\r\n\r\n" + status(500), "BAD_ANSWER answered");
    answer("redirect-without-location", status(302), "BAD_ANSWER answered 302");
    answer("no-reason", "HTTP/1.1 200\r\nContent-Length: 0\r\n\r\n", PASSES);
    answer("http-1.0", "HTTP/1.0 200 OK\r\n\r\nWelcome", PASSES);
    answer("no-status-line", "<html>Welcome</html>\r\n\r\n", NOT_HTTP);
    answer("ssh", "SSH-2.0-OpenSSH_9.2\r\n", NOT_HTTP);
  }

  private void addHeaders() throws IOException {
    answer("bare-line-feeds", "HTTP/1.1 200 OK\nContent-Length: 0\n\n", PASSES);
    answer("header-of-9-kb", status(200, "Policy: " + "a".repeat(9_000)), PASSES);
    answer("header-of-60-kb", status(200, "Policy: " + "a".repeat(60_000)), PASSES);
    String line = "Policy: " + "a".repeat(50_000);
    answer("headers-of-150-kb", status(200, line, line, line), "BAD_ANSWER the headers are too");
    answer("500-headers", status(200, "A: b\r\n".repeat(499) + "A: b"), PASSES);
    answer("folded-header", status(200, "A: b", " c"), PASSES);
    answer("space-in-header-name", status(200, "Powered By: tea"), PASSES);
    answer("odd-bytes-in-header", status(200, "A: \u00fc\u0001\u007f"), PASSES);
    answer("length-twice", status(200, "Content-Length: 0"), PASSES);
    answer("negative-length", HEAD + "Content-Length: -1\r\n\r\n", NOT_HTTP);
    add("head-hangs", hangingAfter(HEAD), TIMED_OUT);
    add("needs-accept", requiring(request -> request.contains("\r\naccept: */*")), PASSES);
    add("needs-user-agent", requiring(request -> request.contains("\r\nuser-agent: ")), PASSES);
  }

  private static RawServers.Behaviour requiring(Predicate<String> ofRequest) {
    return answering(
        request -> ofRequest.test(request.toLowerCase(Locale.ROOT)) ? OK : status(400));
  }

  private void addBodies() throws IOException {
    answer("chunked", CHUNKED + "3\r\nWel\r\n4;a=b\r\ncome\r\n0\r\nSum: 1\r\n\r\n", PASSES);
    answer(
        "chunked-with-length",
        HEAD + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
        PASSES);
    answer("last-chunk-missing", CHUNKED + "3\r\nWel\r\n", CUT_OFF);
    answer("bad-chunk-size", CHUNKED + "xyz\r\nWel\r\n0\r\n\r\n", NOT_HTTP);
    answer("body-ends-with-connection", HEAD + "\r\nWelcome", PASSES);
    answer("body-too-short", HEAD + "Content-Length: 99\r\n\r\nWelcome", CUT_OFF);
    answer("body-too-long", OK + " and more\r\n\r\n", PASSES);
    add("body-hangs", hangingAfter(HEAD + "Content-Length: 99\r\n\r\nWel"), TIMED_OUT);
    add(
        "stays-open",
        socket -> hangingAfter(readHead(socket).isEmpty() ? "" : OK).serve(socket),
        PASSES);
    add("byte-by-byte", Zoo::drip, PASSES);
    String large = HEAD + "Content-Length: " + (6 << 20) + "\r\n\r\n";
    answer("body-of-6-mib", large + "a".repeat(6 << 20), PASSES);
    answer("cut-off-after-2-mib", large + "a".repeat(2 << 20), CUT_OFF);
    answer("cut-off-after-5-mib", large + "a".repeat(5 << 20), PASSES);
    answer("gzip", encoded("gzip", compressed("gzip", 1)), PASSES);
    answer("deflate", encoded("deflate", compressed("zlib", 1)), PASSES);
    answer("raw-deflate", encoded("deflate", compressed("raw", 1)), PASSES);
    answer("gzip-bomb", encoded("gzip", compressed("gzip", 3_000_000)), PASSES);
    answer("not-gzip", encoded("gzip", "Welcome to our shop"), "BAD_ANSWER the answer cannot be");
    answer("unknown-encoding", encoded("UTF-8", "Welcome"), "BAD_ANSWER the answer has an unknown");
  }

  private static void drip(Socket socket) throws Exception {
    readHead(socket);
    socket.setTcpNoDelay(true);
    for (int i = 0; i < OK.length(); i++) {
      write(socket, OK.substring(i, i + 1));
      Thread.sleep(5);
    }
  }

  static String encoded(String encoding, String body) {
    return HEAD
        + "Content-Encoding: "
        + encoding
        + "\r\nContent-Length: "
        + body.length()
        + "\r\n\r\n"
        + body;
  }

  static String compressed(String format, int welcomes) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (OutputStream out =
        format.equals("gzip")
            ? new GZIPOutputStream(bytes)
            : new DeflaterOutputStream(bytes, new Deflater(1, format.equals("raw")))) {
      out.write("Welcome".repeat(welcomes).getBytes(ISO_8859_1));
    }
    return bytes.toString(ISO_8859_1);
  }

  /** The server has one page. PORT stands for its own port. */
  private void redirect(String name, int code, String location, String page, String result)
      throws IOException {
    add(
        name,
        socket -> {
          String target = readHead(socket).split(" ", -1)[1];
          String to = location.replace("PORT", Integer.toString(socket.getLocalPort()));
          write(
              socket,
              target.equals("/in/start")
                  ? status(code, "Location: " + to)
                  : target.equalsIgnoreCase(page) ? OK : status(404));
        },
        result);
  }

  private void addRedirects() throws IOException {
    for (int code : List.of(301, 302, 303, 307, 308)) {
      redirect("redirect-" + code, code, "/new", "/new", PASSES);
    }
    redirect("to-www", 301, "http://www.shop.test:PORT", "/", PASSES);
    redirect("to-other-host", 302, "//other.test:PORT/a", "/a", PASSES);
    redirect("scheme-in-capitals", 302, "HTTP://shop.test:PORT/a", "/a", PASSES);
    redirect("relative", 302, "next", "/in/next", PASSES);
    redirect("dot-segments", 302, "../../a/./b/../c", "/a/c", PASSES);
    redirect("only-a-query", 302, "?lang=en", "/in/start?lang=en", PASSES);
    redirect("fragment", 302, "/a#b", "/a", PASSES);
    redirect("space", 302, "/a b", "/a%20b", PASSES);
    redirect("bar", 302, "/?x=1|2", "/?x=1|2", PASSES);
    redirect("lone-percent", 302, "/100%", "/100%", PASSES);
    redirect("umlaut", 302, "/k\u00c3\u00bcche", "/k%c3%bcche", PASSES);
    redirect("location-with-201", 201, "/gone", "/", PASSES);
    redirect("to-missing-page", 302, "/gone", "/", "BAD_ANSWER answered 404");
    redirect("to-closed-port", 302, "http://shop.test:1/", "/", "PORT_CLOSED");
    redirect(
        "to-unknown-name",
        302,
        "http://missing.invalid/",
        "/",
        "NO_ANSWER no such host (redirected to missing.invalid)");
    redirect("to-a-file", 302, "file:///etc/passwd", "/", "BAD_ANSWER redirected to an address");
    redirect("to-a-bad-port", 302, "http://shop.test:99999/", "/", "BAD_ANSWER redirected to an");
    redirect("loop", 302, "/in/start", "/", "BAD_ANSWER more than 50 redirects");
    add(
        "20-redirects",
        answering(request -> {
          String target = request.split(" ", -1)[1];
          return target.endsWith("x".repeat(20)) ? OK : status(302, "Location: " + target + "x");
        }),
        PASSES);
  }

  /** The next page needs the cookie. */
  private void cookie(String name, String attributes, String next, String result)
      throws IOException {
    add(
        name,
        socket -> {
          String request = readHead(socket);
          String to = next.replace("PORT", Integer.toString(socket.getLocalPort()));
          write(
              socket,
              request.startsWith("GET /in/start ")
                  ? status(302, "Set-Cookie: visit=1" + attributes, "Location: " + to)
                  : request.contains("visit=1") ? OK : status(403));
        },
        result);
  }

  private void addCookies() throws IOException {
    String refused = "BAD_ANSWER answered 403";
    cookie("cookie", "", "/in/next", PASSES);
    cookie("cookie-with-age", "; Max-Age=60; Path=/; HttpOnly; SameSite=Lax", "/a", PASSES);
    cookie("cookie-for-domain", "; Domain=shop.test", "//www.shop.test:PORT/in/a", PASSES);
    cookie("cookie-for-host", "", "//www.shop.test:PORT/in/a", refused);
    cookie("cookie-for-stranger", "; Domain=other.test", "//other.test:PORT/in/a", refused);
    cookie("cookie-for-other-path", "; Path=/in", "/inner", refused);
    cookie("cookie-expired", "; Expires=Thu, 01 Jan 2015 00:00:00 GMT", "/in/next", refused);
    cookie("cookie-only-for-tls", "; Secure", "/in/next", refused);
  }

  private void issueCertificates() throws Exception {
    String names =
        "subjectAltName=DNS:shop.test,DNS:*.shop.test,DNS:intranet,DNS:my_app.test,IP:127.0.0.1";
    authority.issue("root", "root", -9, 900, CA);
    authority.issue("old-root", "old-root", -9, -1, CA);
    authority.issue("root+cross", "old-root", -9, -1, CA);
    authority.issue("stranger", "stranger", -9, 900, CA);
    authority.issue("middle", "root", -9, 90, CA);
    authority.issue("old-middle", "root", -9, -1, CA);
    authority.issue("site", "root", -9, 90, names);
    authority.issue("site+expired", "root", -9, -1, names);
    authority.issue("site+early", "root", 1, 90, names);
    authority.issue("site+client", "root", -9, 90, names + "\nextendedKeyUsage=clientAuth");
    authority.issue("site+other", "root", -9, 90, "subjectAltName=DNS:other.test");
    for (String issuer : List.of("stranger", "middle", "old-middle", "old-root")) {
      authority.issue("site+" + issuer, issuer, -9, 90, names);
    }
    authority.issue("shop.test", "root", -9, 90, "basicConstraints=CA:FALSE");
    authority.issue("forged", "site", -9, 90, names);
    authority.issue("self", "self", -9, 90, names);
    authority.issue("pinned", "pinned", -9, 90, names);
    authority.issue("old-pinned", "old-pinned", -9, -1, names);
    authority.trust("root", "old-root", "pinned", "old-pinned");
  }

  private void chain(String name, String host, String chain, String result) throws Exception {
    int port = servers.tls(authority.keys(chain.split(" ", -1)), as -> {}, answering(any -> OK));
    add(name, "https://" + host + ":" + port, result);
  }

  private void addCertificates() throws Exception {
    chain("good-certificate", "shop.test", "site", PASSES);
    chain("wildcard", "www.shop.test", "site", PASSES);
    chain("wildcard-too-deep", "a.b.shop.test", "site", OTHER_NAME);
    chain("certificate-for-address", "127.0.0.1", "site", PASSES);
    chain("certificate-with-final-dot", "shop.test.", "site", PASSES);
    chain("only-common-name", "shop.test", "shop.test", PASSES);
    chain("other-name", "shop.test", "site+other", OTHER_NAME);
    chain("other-address", "127.0.0.1", "site+other", OTHER_NAME);
    chain("expired", "shop.test", "site+expired", EXPIRED);
    chain("not-yet-valid", "shop.test", "site+early", "BAD_ANSWER the certificate is not valid");
    chain("only-for-clients", "shop.test", "site+client", UNTRUSTED);
    chain("self-signed", "shop.test", "self", UNTRUSTED);
    chain("self-signed-and-trusted", "shop.test", "pinned", PASSES);
    chain("trusted-but-expired", "shop.test", "old-pinned", EXPIRED);
    chain("unknown-root", "shop.test", "site+stranger stranger", UNTRUSTED);
    chain("signed-by-a-site", "shop.test", "forged site", UNTRUSTED);
    chain("intermediate", "shop.test", "site+middle middle", PASSES);
    chain("intermediate-missing", "shop.test", "site+middle", UNTRUSTED);
    chain("intermediate-expired", "shop.test", "site+old-middle old-middle", EXPIRED);
    chain("root-expired", "shop.test", "site+old-root", EXPIRED);
    chain("chain-out-of-order", "shop.test", "site+middle root middle", PASSES);
    chain("unused-expired-extra", "shop.test", "site+middle middle old-middle", PASSES);
    chain("expired-cross-signature", "shop.test", "site+middle middle root+cross", PASSES);
  }

  private void tls(String name, String host, Consumer<SSLServerSocket> setUp, String result)
      throws Exception {
    int port = servers.tls(authority.keys("site"), setUp, answering(request -> OK));
    add(name, "https://" + host + ":" + port, result);
  }

  /** Only those who name the host in the handshake get its certificate. */
  private void virtualHost(String name, String host, String certificate, String result)
      throws Exception {
    String options =
        "-cert stranger.pem -key stranger.key -servername %s -cert2 %s.pem -key2 %s.key"
            .formatted(host, certificate, certificate.replaceFirst("\\+.*", ""));
    add(name, "https://" + host + ":" + servers.openssl(authority.dir, options), result);
  }

  private void http2(String name, Handler<HttpServerRequest> handler, String result)
      throws Exception {
    var options =
        new HttpServerOptions()
            .setSsl(true)
            .setUseAlpn(true)
            .setKeyCertOptions(KeyCertOptions.wrap(authority.keys("site")));
    var server =
        vertx
            .createHttpServer(options)
            .requestHandler(request -> {
              if (request.version() == HttpVersion.HTTP_2) {
                handler.handle(request);
              } else {
                request.response().setStatusCode(505).end();
              }
            });
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    add(name, "https://shop.test:" + port, result);
  }

  private void addHandshakes() throws Exception {
    virtualHost("virtual-host", "shop.test", "site", PASSES);
    virtualHost("virtual-host-without-dot", "intranet", "site", PASSES);
    virtualHost("virtual-host-with-underscore", "my_app.test", "site", PASSES);
    virtualHost("wildcard-with-underscore", "my_app.shop.test", "site", PASSES);
    virtualHost("other-name-with-underscore", "my_app.test", "site+other", OTHER_NAME);
    virtualHost("self-signed-with-underscore", "my_app.test", "self", UNTRUSTED);
    tls(
        "no-common-cipher",
        "shop.test",
        as -> as.setEnabledCipherSuites(new String[] {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}),
        "BAD_ANSWER the server refused the TLS handshake");
    tls("tls-1.2", "shop.test", as -> as.setEnabledProtocols(new String[] {"TLSv1.2"}), PASSES);
    tls("tls-1.3", "shop.test", as -> as.setEnabledProtocols(new String[] {"TLSv1.3"}), PASSES);
    tls("wants-client-certificate", "shop.test", as -> as.setWantClientAuth(true), PASSES);
    add(
        "tls-to-plain-port",
        "https://shop.test:" + servers.plain(hangingAfter(OK)),
        "BAD_ANSWER TLS");
    add("handshake-hangs", "https://shop.test:" + servers.plain(hangingAfter("")), TIMED_OUT);
    add("handshake-cut-off", "https://shop.test:" + servers.plain(socket -> {}), CLOSED);
    int good = servers.tls(authority.keys("site"), as -> {}, answering(request -> OK));
    int bad = servers.tls(authority.keys("site+expired"), as -> {}, answering(request -> OK));
    redirect("to-tls", 301, "https://shop.test:" + good, "/", PASSES);
    redirect("to-expired", 301, "https://shop.test:" + bad, "/", EXPIRED);
    http2("only-http-2", request -> request.response().end("a".repeat(300_000)), PASSES);
    http2(
        "http-2-error",
        request -> request.response().setStatusCode(502).end(),
        "BAD_ANSWER answered 502");
    http2(
        "http-2-reset",
        request -> request.response().write("Wel").onComplete(sent -> request.response().reset(2)),
        "NO_ANSWER");
  }
}
