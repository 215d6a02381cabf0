package io.phial.client;

import java.io.IOException;
import java.io.InputStream;
import java.lang.StackWalker.StackFrame;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells whether a try-with-resources statement closes its resource because of an exception.
 *
 * <p>Java does not pass that exception to {@code close()}. But javac emits a separate call for this
 * case, which adds a failure of {@code close()} to the exception and throws that again (JLS
 * 14.20.3.1). So the instructions that follow the call show which of the two it is.
 */
final class TryWithResources {
  private static final List<String> AFTER_EXCEPTION =
      List.of("close", "GOTO", "ASTORE", "ALOAD", "ALOAD", "addSuppressed", "ALOAD", "ATHROW");

  private TryWithResources() {}

  /**
   * Returns whether a frame calls {@code close()} on the way out of a try block that has thrown.
   * False if its class file is missing, or is not the code that runs.
   *
   * @param caller with its class
   */
  static boolean isUnwinding(StackFrame caller) {
    String file = "/" + caller.getClassName().replace('.', '/') + ".class";
    try (InputStream bytes = caller.getDeclaringClass().getResourceAsStream(file)) {
      return bytes != null
          && ClassFile.of().parse(bytes.readAllBytes()).methods().stream()
              .filter(method -> method.methodName().equalsString(caller.getMethodName()))
              .filter(method -> method.methodType().equalsString(caller.getDescriptor()))
              .anyMatch(
                  method -> stepsFrom(method, caller.getByteCodeIndex()).equals(AFTER_EXCEPTION));
    } catch (IOException | IllegalArgumentException unreadable) {
      return false;
    }
  }

  /** Names a call by its method, and any other instruction by its opcode without a suffix. */
  private static List<String> stepsFrom(MethodModel method, int index) {
    List<String> steps = new ArrayList<>();
    int at = 0;
    for (CodeElement element : method.code().map(it -> it.elementList()).orElse(List.of())) {
      if (element instanceof Instruction step) {
        if (at == index || (!steps.isEmpty() && steps.size() < AFTER_EXCEPTION.size())) {
          steps.add(
              step instanceof InvokeInstruction call
                  ? call.name().stringValue()
                  : step.opcode().name().replaceFirst("_.*", ""));
        }
        at += step.sizeInBytes();
      }
    }
    return steps;
  }
}
