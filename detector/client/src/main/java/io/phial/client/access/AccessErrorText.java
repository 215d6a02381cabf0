package io.phial.client.access;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.phial.common.PrintableText;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Describes refusals and TLS failures in one line, with the same words for every protocol. */
public final class AccessErrorText {
  private static final String UNAUTHORIZED = "unauthorized: ";
  private static final String FORBIDDEN = "forbidden: ";
  private static final String UNTRUSTED = "untrusted certificate: ";
  private static final String NO_TLS = "TLS failed (is this a TLS port?): ";
  private static final Pattern UNREACHED =
      Pattern.compile(
          "cannot connect: |unknown host|no answer|closed the connection|not a Phial node");
  private static final int BODY_BYTES_MAX = 4_096;

  private AccessErrorText() {}

  /** Describes a failed connection. */
  public static String describe(Exception failure) {
    Throwable root = failure;
    boolean isCertificate = false;
    while (failure instanceof SSLException && root.getCause() != null) {
      root = root.getCause();
      isCertificate |= root instanceof CertificateException;
    }
    String text = root.getMessage() == null ? root.getClass().getSimpleName() : root.getMessage();
    if (isCertificate) {
      return UNTRUSTED + printable(text.replaceFirst("\\.$", ""));
    }
    if (failure instanceof ConnectException || failure instanceof NoRouteToHostException) {
      return "cannot connect: " + text;
    }
    return failure instanceof SSLException
        ? NO_TLS + text
        : failure instanceof UnknownHostException ? "unknown host" : text;
  }

  /** Describes an HTTP response that is not a success. */
  public static String describe(HttpURLConnection response) throws IOException {
    int status = response.getResponseCode();
    String kind = status == 401 ? UNAUTHORIZED : status == 403 ? FORBIDDEN : "";
    String detail = printable(detail(response));
    return kind + (detail.isEmpty() ? "answered with status " + status : detail);
  }

  private static String detail(HttpURLConnection response) {
    try (InputStream body = response.getErrorStream();
        JsonParser json =
            new JsonFactory()
                .createParser(body == null ? new byte[0] : body.readNBytes(BODY_BYTES_MAX))) {
      while (json.nextToken() != null) {
        if (json.currentToken().isScalarValue() && "detail".equals(json.currentName())) {
          return json.getText();
        }
      }
      return "";
    } catch (IOException notAProblemDocument) {
      return "";
    }
  }

  private static String printable(String text) {
    return PrintableText.masked(text, '?');
  }

  /** True if the problem is a missing or refused token, or a missing right. */
  public static boolean isRefusal(String problem) {
    return problem.contains(UNAUTHORIZED) || problem.contains(FORBIDDEN);
  }

  /** Appends what a user of the agent or the command line can do. Other problems stay unchanged. */
  public static String withAdvice(String problem) {
    if (problem.contains(UNTRUSTED)) {
      return problem + "; pass its CA with --ca-file, and use a host name that it lists";
    }
    if (problem.contains(UNAUTHORIZED)) {
      return problem + "; pass a valid token with --token-file ('phial token' makes one)";
    }
    if (problem.contains(FORBIDDEN)) {
      return problem
          + "; pass a token with that right ('phial token' takes --beat, --read, --expect, --probe and --admin)";
    }
    if (problem.contains(NO_TLS)) {
      return problem + "; use the node's TLS port, or leave out tls:// or https://";
    }
    return UNREACHED.matcher(problem).find()
        ? problem
            + "; start a node with 'phial node', or set --node to its URL, or to its port for heartbeats (7070 by default; a TLS port needs tls://)"
        : problem;
  }
}
