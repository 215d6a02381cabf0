/** The rules of alerts: when one starts and ends, and which of them share a message. */
@org.jspecify.annotations.NullMarked
package io.phial.core.alert;
