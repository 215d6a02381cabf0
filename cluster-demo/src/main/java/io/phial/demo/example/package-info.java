/** A service that uses {@code phial-membership} and no Phial node. */
@org.jspecify.annotations.NullMarked
package io.phial.demo.example;
