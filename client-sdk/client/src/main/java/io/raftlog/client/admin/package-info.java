/** The admin API for topics, groups, nodes and replica placement, with its argument and result types. */
@NullMarked
package io.raftlog.client.admin;

import org.jspecify.annotations.NullMarked;
