package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Opens and closes the cluster of a {@link ChaosTest}. */
final class ChaosExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
  private record Run(Cluster cluster, Path directory) {}

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(ChaosExtension.class));
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    ChaosTest test = context.getRequiredTestMethod().getAnnotation(ChaosTest.class);
    test.isolation().obstacle().ifPresent(Assumptions::abort);
    Path directory = Files.createTempDirectory("phial-chaos-");
    store(context)
        .put(
            Run.class,
            new Run(Cluster.open(test.members(), test.isolation(), directory), directory));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Cluster.class;
  }

  @Override
  public @Nullable Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Run run = store(context).get(Run.class, Run.class);
    return run == null ? null : run.cluster();
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    Run run = store(context).remove(Run.class, Run.class);
    if (run == null) {
      return;
    }
    run.cluster().close();
    if (context.getExecutionException().isEmpty()) {
      for (Member member : run.cluster().members()) {
        Files.deleteIfExists(member.log());
      }
      // This fails harmlessly if the test has put its own files there.
      run.directory().toFile().delete();
    }
  }
}
