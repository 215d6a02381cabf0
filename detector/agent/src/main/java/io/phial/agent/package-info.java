/**
 * The agent watches a local program, sends beats on its behalf, and tells it which peers are alive.
 * It builds on the client SDK and uses neither Vert.x nor Hazelcast.
 */
@org.jspecify.annotations.NullMarked
package io.phial.agent;
