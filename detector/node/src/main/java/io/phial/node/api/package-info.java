/** The HTTP API and the live page: routes, rights and the JSON of the responses. */
@org.jspecify.annotations.NullMarked
package io.phial.node.api;
