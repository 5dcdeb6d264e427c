/** Replacements for two classes of kafka-clients whose cost a caller can make cubic. See docs/design/budgets.md. */
@NullMarked
package org.apache.kafka.common.utils;

import org.jspecify.annotations.NullMarked;
