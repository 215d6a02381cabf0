/** Encodes, decodes and seals what goes between members, without sockets. Internal. */
@org.jspecify.annotations.NullMarked
package io.phial.membership.wire;
