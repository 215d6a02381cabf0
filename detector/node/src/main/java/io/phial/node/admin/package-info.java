/** What operators declare and all nodes share: the clients to expect, and the alerts to mute. */
@org.jspecify.annotations.NullMarked
package io.phial.node.admin;
