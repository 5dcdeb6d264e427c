package org.apache.kafka.common.utils.internals;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Marks a class that replaces one of kafka-clients, so that a node can check which of the two was loaded. */
@Retention(RetentionPolicy.RUNTIME)
public @interface RaftlogReplacement {}
