/**
 * What operators declare and all nodes share: expectations, mutes, revocations, purges and the
 * removal of nodes. Also tracks certificate expiries and queries availability.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.admin;
