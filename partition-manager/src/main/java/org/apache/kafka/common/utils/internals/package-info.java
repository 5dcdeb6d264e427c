/**
 * Replacements for two classes of kafka-clients that take cubic time if a client sends colliding keys. See
 * docs/design/budgets.md.
 */
@NullMarked
package org.apache.kafka.common.utils.internals;

import org.jspecify.annotations.NullMarked;
