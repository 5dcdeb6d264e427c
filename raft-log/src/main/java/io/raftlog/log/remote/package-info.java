/**
 * The part of a log that is in object storage (KIP-405); see {@code docs/design/tiering.md}. The objects of a cluster are:
 *
 * <pre>
 *   topics/TOPIC_ID/PARTITION/BASE-NEXT-GENERATION-HASH.log     batches, unchanged
 *                             BASE-NEXT-GENERATION-HASH.index   their parts and aborted transactions
 *                             manifest-TERM-SEQUENCE-RANDOM     a copy of the partition's list of segments, and its predecessors
 *   catalog/TOPIC_ID-NAME                                       empty
 *   claims/CLAIMANT-LIFETIME-RANDOM                             the offsets and terms that a node needs
 * </pre>
 *
 * A key determines its object's content, so no object is ever changed.
 */
@NullMarked
package io.raftlog.log.remote;

import org.jspecify.annotations.NullMarked;
