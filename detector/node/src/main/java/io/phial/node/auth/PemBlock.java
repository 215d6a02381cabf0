package io.phial.node.auth;

import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** One block of a PEM file (RFC 7468). */
public record PemBlock(String label, String base64) {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]+)-----END \\1-----");

  /** Encodes the bytes of a key or certificate. */
  public static PemBlock of(String label, byte[] bytes) {
    return new PemBlock(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes));
  }

  static List<PemBlock> parse(String text) {
    return BLOCK
        .matcher(text)
        .results()
        .map(found -> new PemBlock(found.group(1), found.group(2).strip()))
        .toList();
  }

  byte[] bytes() {
    return Base64.getMimeDecoder().decode(base64);
  }

  /** Returns the block as it stands in a file. */
  public String text() {
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }

  @Override
  public String toString() {
    return label;
  }
}
