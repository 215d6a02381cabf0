/**
 * Tokens, trusted certificates and authorized HTTP requests, shared by the SDK, the agent and the
 * command line. Programs need only the options of {@link
 * io.phial.client.access.CredentialsBuilder}.
 */
@org.jspecify.annotations.NullMarked
package io.phial.client.access;
