package io.phial.node.api;

import io.phial.node.api.OpenApiDocument.Operation;
import io.phial.node.auth.Rights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What an operation demands of its caller, as its {@code security} in the document declares. */
enum RequiredRight {
  /** Credentials are ignored. */
  PUBLIC,
  /** Credentials are not needed, but must be valid if they are sent. */
  OPTIONAL,
  BEAT,
  READ,
  READ_ALL,
  EXPECT,
  /** The action must check which of the two a request needs. */
  EXPECT_OR_ADMIN,
  ADMIN;

  /** Throws if the operation declares nothing, so that no endpoint is public by mistake. */
  static RequiredRight of(Operation operation) {
    JsonArray security = operation.security();
    if (security == null) {
      throw new IllegalStateException(operation.id() + " must declare its security");
    }
    if (security.isEmpty()) {
      return PUBLIC;
    }
    JsonObject first = security.getJsonObject(0);
    if (first.isEmpty()) {
      return OPTIONAL;
    }
    String rights =
        IntStream.range(0, security.size())
            .mapToObj(i -> security.getJsonObject(i).getJsonArray("token"))
            .filter(Objects::nonNull)
            .map(scopes -> scopes.getString(0))
            .collect(Collectors.joining("_or_"));
    return valueOf(rights.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Names the right that the caller lacks, or returns null. */
  @Nullable String missingFrom(Rights rights) {
    return switch (this) {
      case PUBLIC, OPTIONAL -> null;
      case BEAT -> rights.beat().isEmpty() ? "a beat right" : null;
      case READ -> rights.read().isEmpty() ? "a read right" : null;
      case READ_ALL -> rights.mayReadAll() ? null : "the read right for *";
      case EXPECT -> rights.expect().isEmpty() ? "an expect right" : null;
      case EXPECT_OR_ADMIN -> rights.admin() ? null : EXPECT.missingFrom(rights);
      case ADMIN -> rights.admin() ? null : "the admin right";
    };
  }
}
