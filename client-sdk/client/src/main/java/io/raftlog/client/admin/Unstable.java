package io.raftlog.client.admin;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/** Marks a type that follows the internals of a node, and so may change in any release. raftlog's own tools need it. */
@Documented
@Target(ElementType.TYPE)
public @interface Unstable {}
