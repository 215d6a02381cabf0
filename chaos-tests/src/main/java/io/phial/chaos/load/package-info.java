/** The load generator {@code phial-chaos bench}: very many clients in one process. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.load;
