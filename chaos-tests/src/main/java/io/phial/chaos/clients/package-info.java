/** Measures claims about clients, using real third-party programs. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.clients;
