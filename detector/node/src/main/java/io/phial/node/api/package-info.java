/** The HTTP API and the live page: routes, rights and the JSON of the answers. */
@org.jspecify.annotations.NullMarked
package io.phial.node.api;
