/**
 * Phial's algorithms. They use no sockets or threads; callers supply time and randomness.
 *
 * <p>Each client id hashes to a <i>slot</i>, and the node that judges a slot is its <i>owner</i>. A
 * client may talk to any node, its <i>access node</i>, which passes its reports to the owner. A
 * <i>durable report</i> is a report that must not be lost, such as a goodbye.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core;
