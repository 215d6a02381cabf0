package io.phial.adapters;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A member of the cluster, which may use {@code port} and the nine ports after it. */
record Peer(String name, String ip, int port) {
  private static final Pattern FORM = Pattern.compile("([\\w.-]+)=([\\d.]+):(\\d{1,5})");

  static Peer parse(String argument) {
    Matcher parts = FORM.matcher(argument);
    if (!parts.matches()) {
      throw new IllegalArgumentException("MEMBER must be name=ip:port, was " + argument);
    }
    return new Peer(parts.group(1), parts.group(2), Integer.parseInt(parts.group(3)));
  }

  String address() {
    return ip + ":" + port;
  }
}
