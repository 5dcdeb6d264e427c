/**
 * Finds records in a topic. {@link io.raftlog.tools.admin.search.RecordFilter} is the filter of {@code consume --where} and of
 * the console. {@link io.raftlog.tools.admin.search.TopicSearch} reads one page of matches within a budget, and keeps nothing
 * between pages.
 */
@NullMarked
package io.raftlog.tools.admin.search;

import org.jspecify.annotations.NullMarked;
