package io.phial.node.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.zip.CRC32;
import java.util.zip.GZIPOutputStream;

/** One file of the live page, ready to send. */
record WebUiFile(String contentType, Buffer plain, Buffer gzipped, long checksum) {

  /** Reads and compresses a file from the class path. Blocks. */
  static WebUiFile read(String name) throws IOException {
    byte[] bytes;
    try (InputStream in = open((name.startsWith("uPlot.") ? uplotFolder() : "page/") + name)) {
      bytes = in.readAllBytes();
    }
    if (name.endsWith(".md")) {
      bytes = Runbook.html(new String(bytes, UTF_8)).getBytes(UTF_8);
    }
    ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(gzipped)) {
      out.write(bytes);
    }
    CRC32 checksum = new CRC32();
    checksum.update(bytes);
    return new WebUiFile(
        typeOf(name),
        Buffer.buffer(bytes),
        Buffer.buffer(gzipped.toByteArray()),
        checksum.getValue());
  }

  private static String uplotFolder() throws IOException {
    Properties webjar = new Properties();
    try (InputStream in = open("/META-INF/maven/org.webjars.npm/uplot/pom.properties")) {
      webjar.load(in);
    }
    return "/META-INF/resources/webjars/uplot/" + webjar.getProperty("version") + "/dist/";
  }

  private static InputStream open(String resource) throws IOException {
    InputStream in = WebUiFile.class.getResourceAsStream(resource);
    if (in == null) {
      throw new FileNotFoundException(resource + " is not on the class path");
    }
    return in;
  }

  private static String typeOf(String name) {
    return switch (name.substring(name.lastIndexOf('.'))) {
      case ".html", ".md" -> "text/html; charset=utf-8";
      case ".css" -> "text/css; charset=utf-8";
      case ".svg" -> "image/svg+xml";
      default -> "text/javascript; charset=utf-8";
    };
  }
}
