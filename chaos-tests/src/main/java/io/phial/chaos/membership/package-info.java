/** Claims about node failure detection. */
package io.phial.chaos.membership;
