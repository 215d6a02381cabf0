package io.phial.node.api;

import io.phial.node.auth.Rights;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The response of {@code /v1/whoami}; see the schema {@code Caller}. */
record WhoamiResponse(
    boolean open,
    String subject,
    String tokenId,
    List<String> beat,
    List<String> read,
    List<String> expect,
    boolean admin,
    boolean probe,
    @Nullable Long expiresAt,
    boolean signedIn) {
  static WhoamiResponse of(boolean open, Rights rights, boolean signedIn) {
    long expiry = rights.expiresAtMillis();
    return new WhoamiResponse(
        open,
        rights.subject(),
        rights.credential().id(),
        rights.pod().isEmpty()
            ? rights.beat()
            : rights.beat().stream().map(prefix -> prefix + "*/" + rights.pod()).toList(),
        rights.read(),
        rights.expect(),
        rights.admin(),
        rights.probe(),
        expiry == Long.MAX_VALUE ? null : expiry,
        signedIn);
  }
}
