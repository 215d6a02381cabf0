package io.phial.client;

import java.security.Security;

/**
 * Configures the JVM-wide cache of host names. Phial's own programs use this. The SDK leaves the
 * call to your program, because it affects every lookup in the JVM.
 */
public final class NameCache {
  private NameCache() {}

  /**
   * Caches addresses for 2 s and failed lookups for 1 s, unless the user chose other times. Pods
   * change faster than the JDK's 30 s and 10 s. Call before the first lookup.
   */
  public static void shorten() {
    shorten("ttl", "", "2");
    // The JDK's own java.security file sets 10.
    shorten("negative.ttl", "10", "1");
  }

  private static void shorten(String name, String jdkDefault, String seconds) {
    String property = "networkaddress.cache." + name;
    String given = Security.getProperty(property);
    if (given == null || given.equals(jdkDefault)) {
      Security.setProperty(property, System.getProperty("sun.net.inetaddr." + name, seconds));
    }
  }
}
