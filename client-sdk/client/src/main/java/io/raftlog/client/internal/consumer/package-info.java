/**
 * How records get from the leaders to a reader.
 *
 * <pre>
 *  poll ◄── PartitionReader ◄─── events ◄─── Fetcher ◄──── leaders (one or two long polls per node)
 *           position, records     queue      where to fetch next, buffer
 *           not returned yet                 limits; checks CRCs and offsets
 *  └── the application's thread ──┘          └ the fetcher's loop ┘
 * </pre>
 *
 * <p>A seek begins a new generation of its partition. Data that arrives for an older generation is dropped.
 */
@NullMarked
package io.raftlog.client.internal.consumer;

import org.jspecify.annotations.NullMarked;
