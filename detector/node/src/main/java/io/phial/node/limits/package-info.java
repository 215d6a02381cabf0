/** Shares limited concurrency fairly among callers. */
package io.phial.node.limits;
