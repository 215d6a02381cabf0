/** Reports a Spring Boot application to Phial. Its API is the {@code phial.*} properties. */
@org.jspecify.annotations.NullMarked
package io.phial.spring;
