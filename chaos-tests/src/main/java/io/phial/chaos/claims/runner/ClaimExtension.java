package io.phial.chaos.claims.runner;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Gives each test and each class of a {@link ClaimSuite} its own {@link Claims}. */
final class ClaimExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Claims.class;
  }

  @Override
  public Claims resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return claims(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    claims(context).finish();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    claims(context).finish();
  }

  private static Claims claims(ExtensionContext context) {
    return context
        .getStore(ExtensionContext.Namespace.create(Claims.class))
        .computeIfAbsent(context.getUniqueId(), id -> new Claims(context), Claims.class);
  }
}
