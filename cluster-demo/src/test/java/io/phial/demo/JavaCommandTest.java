package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.internal.PlatformDependent;
import java.util.List;
import org.junit.jupiter.api.Test;

class JavaCommandTest {
  static final class NettyMemory {
    private NettyMemory() {}

    public static void main(String[] args) {
      System.out.println("unsafe: " + PlatformDependent.hasUnsafe());
    }
  }

  @Test
  void shouldLetNettyManageMemoryAsInProduction() throws Exception {
    List<String> command =
        JavaCommand.likeNode(JavaCommand.HOME, List.of(), NettyMemory.class.getName(), List.of());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();

    assertThat(process.inputReader().readAllLines()).contains("unsafe: true");
    assertThat(process.waitFor()).isZero();
  }
}
