package io.phial.node.auth;

import io.phial.node.sockets.ClientCertificateAuthorities;
import io.phial.protocol.ClientIds;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Reads the rights of a client certificate from its URI names {@code phial:beat:PREFIX}, {@code
 * phial:read:PREFIX}, {@code phial:expect:PREFIX}, {@code phial:probe} and {@code phial:admin}.
 * Without any, it may beat for its common name.
 */
final class CertificateRights {
  /** The tag of a URI among the subject's alternative names (RFC 5280, section 4.2.1.6). */
  private static final Integer URI_NAME = 6;

  private CertificateRights() {}

  /** Returns rights that hold while one of the CAs vouches for the peer. */
  static Rights of(
      SSLSession session, ClientCertificateAuthorities authorities, Predicate<String> isRevoked) {
    try {
      var certificate = (X509Certificate) session.getPeerCertificates()[0];
      String id = Rights.Credential.idOf(certificate.getTBSCertificate());
      return of(certificate)
          .from(new Rights.Credential(id, isRevoked))
          .trustedWhile(() -> authorities.vouchesFor(session));
    } catch (SSLPeerUnverifiedException
        | CertificateException
        | InvalidNameException
        | IllegalArgumentException absentOrMalformed) {
      return Rights.NONE;
    }
  }

  private static Rights of(X509Certificate certificate)
      throws CertificateParsingException, InvalidNameException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    if (names == null && certificate.getExtensionValue("2.5.29.17") != null) {
      throw new CertificateParsingException("malformed alternative names");
    }
    List<String> grants =
        Stream.ofNullable(names)
            .flatMap(Collection::stream)
            .filter(name -> URI_NAME.equals(name.get(0)))
            .map(name -> URI.create((String) name.get(1)))
            .filter(uri -> "phial".equalsIgnoreCase(uri.getScheme()))
            .map(URI::getSchemeSpecificPart)
            .toList();
    String subject = certificate.getSubjectX500Principal().getName();
    return new Rights(
            subject.isEmpty()
                ? "certificate " + certificate.getSerialNumber().toString(16)
                : ClientIds.printable(subject),
            grants.isEmpty() ? commonName(subject) : withinTenants(grants, "beat:"),
            prefixes(grants, "read:"),
            withinTenants(grants, "expect:"),
            grants.contains("admin"),
            certificate.getNotAfter().toInstant().toEpochMilli())
        .withProbe(grants.contains("probe"));
  }

  private static List<String> withinTenants(List<String> grants, String right) {
    return prefixes(grants, right).stream().filter(one -> !ClientIds.spansTenants(one)).toList();
  }

  static List<String> prefixes(List<String> grants, String right) {
    return grants.stream()
        .filter(grant -> grant.startsWith(right))
        .map(grant -> grant.substring(right.length()))
        .filter(prefix -> ClientIds.textProblem(prefix) == null)
        .toList();
  }

  /** Returns nothing for several names, or for one that would act as a wildcard. */
  private static List<String> commonName(String subject) throws InvalidNameException {
    List<Object> names =
        new LdapName(subject)
            .getRdns().stream()
                .filter(part -> part.getType().equals("CN"))
                .map(Rdn::getValue)
                .toList();
    return names.size() == 1
            && names.get(0) instanceof String name
            && ClientIds.problem(name) == null
            && !ClientIds.hasPrefix(name + "x", name)
        ? List.of(name)
        : List.of();
  }
}
