package io.phial.node.auth;

import io.phial.common.Secret;
import io.phial.node.events.VerdictEvent;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a caller may do. Prefixes match as in {@link ClientIds#hasPrefix}. No right implies another.
 * Thread-safe.
 *
 * <p>Rights end when they expire, when their token is revoked, or when the node no longer trusts
 * the signing key or CA that they came from. Whoever keeps them must ask {@link #whyInvalid}, which
 * covers all three. Ended rights allow no change. They still filter a read as before, because an
 * emptied answer would look healthy.
 *
 * @param subject names the caller in logs; empty without a token or certificate
 * @param beat prefixes of the ids that it may send beats and goodbyes for
 * @param read prefixes of the ids that it may see
 * @param expect prefixes of the ids that it may expect, forget and mute
 * @param admin whether it may manage the nodes, read their configuration and take backups
 * @param probe whether its expectations may make a node call an address
 * @param expiresAtMillis the Unix time at which these rights end
 * @param pod if not empty, it may beat only for the {@linkplain PodIds ids} of this pod
 * @param isTrusted whether their key or CA is still trusted; must not block. Equality ignores it
 * @param credential the token or certificate that they came from. Equality ignores it
 */
public record Rights(
    String subject,
    List<String> beat,
    List<String> read,
    List<String> expect,
    boolean admin,
    boolean probe,
    long expiresAtMillis,
    String pod,
    BooleanSupplier isTrusted,
    Credential credential) {
  /**
   * One token or certificate.
   *
   * @param id 16 hexadecimal digits that reveal nothing of it; empty if there is none
   * @param isRevoked tests an id; must not block
   */
  public record Credential(String id, Predicate<String> isRevoked) {
    static final Credential NONE = new Credential("", id -> false);

    /** Returns a token's id. It leaves out the signature, which has several valid spellings. */
    public static String idOf(String token) {
      return idOf(token.substring(0, token.lastIndexOf('.') + 1).getBytes(StandardCharsets.UTF_8));
    }

    static String idOf(byte[] signed) {
      return HexFormat.of().formatHex(new Secret(signed, false).digest(), 0, 8);
    }
  }

  /** The rights for all ids, which every caller of an open node has. They do not administer it. */
  public static final Rights ALL =
      new Rights("", List.of("*"), List.of("*"), List.of("*"), false, Long.MAX_VALUE)
          .withProbe(true);

  /** The rights of the node's own user, who has its {@link AdminToken}. */
  public static final Rights OWN_USER =
      new Rights("admin-token", ALL.beat, ALL.read, ALL.expect, true, Long.MAX_VALUE)
          .withProbe(true);

  /** The rights of a caller without credentials. */
  public static final Rights NONE = new Rights("", List.of(), List.of(), false, Long.MAX_VALUE);

  /** Copies the lists. */
  public Rights {
    beat = List.copyOf(beat);
    read = List.copyOf(read);
    expect = List.copyOf(expect);
  }

  /** Creates rights that depend on no key or CA. */
  public Rights(
      String subject,
      List<String> beat,
      List<String> read,
      List<String> expect,
      boolean admin,
      long expiresAtMillis) {
    this(
        subject,
        beat,
        read,
        expect,
        admin,
        false,
        expiresAtMillis,
        "",
        () -> true,
        Credential.NONE);
  }

  /** Creates rights that do not cover expectations. */
  public Rights(
      String subject, List<String> beat, List<String> read, boolean admin, long expiresAtMillis) {
    this(subject, beat, read, List.of(), admin, expiresAtMillis);
  }

  /** Returns a copy with or without the probe right. */
  public Rights withProbe(boolean value) {
    return new Rights(
        subject, beat, read, expect, admin, value, expiresAtMillis, pod, isTrusted, credential);
  }

  /** Returns what a cookie gives of these rights: all that the page can use, and no more. */
  Rights forPage() {
    return new Rights(
        subject,
        List.of(),
        read,
        expect,
        false,
        probe,
        expiresAtMillis,
        pod,
        isTrusted,
        credential);
  }

  /** Returns a copy that ends when the condition fails. */
  public Rights trustedWhile(BooleanSupplier condition) {
    return new Rights(
        subject, beat, read, expect, admin, probe, expiresAtMillis, pod, condition, credential);
  }

  /** Returns a copy that beats only for one pod. It shares the quotas of these rights. */
  public Rights onlyForPod(String name) {
    return new Rights(
        subject, beat, read, expect, admin, probe, expiresAtMillis, name, isTrusted, credential);
  }

  /** Returns a copy that ends when this token or certificate is revoked. */
  Rights from(Credential source) {
    return new Rights(
        subject, beat, read, expect, admin, probe, expiresAtMillis, pod, isTrusted, source);
  }

  /** Names the caller for the log and the history, with the id that revokes its token. */
  public String caller() {
    return ClientIds.printable(subject)
        + (credential.id.isEmpty() ? "" : " (token " + credential.id + ")");
  }

  /** Returns what to add to the refusal of a beat; may be empty. */
  public String beatHint() {
    return pod.isEmpty() ? "" : "; a pod's token is valid only for NAMESPACE/WORKLOAD/POD";
  }

  /** Says why these rights have ended, such as "has expired", or returns null if they hold. */
  public @Nullable String whyInvalid() {
    if (System.currentTimeMillis() >= expiresAtMillis) {
      return "has expired";
    } else if (credential.isRevoked.test(credential.id)) {
      return "was revoked";
    }
    return isTrusted.getAsBoolean() ? null : "comes from a signing key or CA that was withdrawn";
  }

  /** True if the caller may expect, forget and mute this id. */
  public boolean mayExpect(String id) {
    return matches(expect, id) && whyInvalid() == null;
  }

  /** True if the caller may speak for this client. */
  public boolean mayBeat(String id) {
    return matches(beat, id) && (pod.isEmpty() || PodIds.isOf(id, pod)) && whyInvalid() == null;
  }

  /** True if the caller may see this client. */
  public boolean mayRead(String id) {
    return matches(read, id);
  }

  /** True if the caller may see any client that could have this prefix. */
  public boolean mayReadSome(String prefix) {
    String stem = prefix.replaceFirst("\\*$", "");
    return read.stream()
        .anyMatch(own ->
            ClientIds.hasPrefix(stem, own)
                || ClientIds.hasPrefix(own.replaceFirst("\\*$", ""), prefix));
  }

  /** True if the caller may see this event. Any read right shows the events of nodes. */
  public boolean maySee(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE ? !read.isEmpty() : mayRead(event.id());
  }

  /**
   * Names the caller in quotas; empty without a token or certificate. It includes a prefix, because
   * the tokens of two tenants may have the same subject, or none.
   */
  public String holder() {
    List<String> prefixes = !beat.isEmpty() ? beat : read.isEmpty() ? expect : read;
    return subject.isEmpty() || prefixes.isEmpty() ? subject : subject + "\n" + prefixes.get(0);
  }

  /**
   * Names the caller in queues. That is the tenant of its first prefix, because a tenant may have
   * any number of subjects. A caller with rights for all ids counts by itself.
   */
  public String tenant() {
    String prefix = Stream.of(expect, read, beat).flatMap(List::stream).findFirst().orElse("*");
    return prefix.equals("*") ? "*" + subject : ClientIds.tenant(prefix + "/") + "/";
  }

  /** True if no answer needs to be filtered for this caller. */
  public boolean mayReadAll() {
    return read.contains("*");
  }

  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof Rights that
            && subject.equals(that.subject)
            && preferences().equals(that.preferences()));
  }

  @Override
  public int hashCode() {
    return preferences().hashCode();
  }

  private List<Object> preferences() {
    return List.of(beat, read, expect, admin, probe, expiresAtMillis, pod);
  }

  private static boolean matches(List<String> prefixes, String id) {
    for (String prefix : prefixes) {
      if (ClientIds.hasPrefix(id, prefix)) {
        return true;
      }
    }
    return false;
  }
}
