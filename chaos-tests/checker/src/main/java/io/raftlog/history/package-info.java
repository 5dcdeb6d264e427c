/**
 * Records what clients saw of a cluster, and reads it back for the checker.
 *
 * <p>A history is a list of events in the order in which one recorder wrote them. An operation consists of an
 * {@code invoke} event, recorded before the call, and a completion event, recorded after it. The completion is
 * {@code ok} (the operation took effect), {@code fail} (it never will) or {@code info} (the outcome is unknown). An
 * operation without a completion also has an unknown outcome. A process runs one operation at a time. A fault is a
 * {@code nemesis} event.
 *
 * <pre>
 *   recorded form, one event per line    {"i":19,"t":8125000000,"p":3,"type":"ok","f":"send","v":…,"x":{"node":"n2"}}
 *   short form, an event is an array     [8125000000, 3, "ok", "send", …, {"node":"n2"}]
 *
 *   f                                    v, request → response
 *   send, poll, txn, final, dump         micro-operations  ["s",key,value] → ["s",key,[offset or null,value]]
 *                                                          ["p"] → ["p",{key:[[offset,value],…],…}]
 *   commit, committed, begin, end        {key:offset,…}; null if there is none
 *   trim                                 {key:offset,…}: the requested log start
 *   assign, subscribe, seek,             [key,…]
 *   joined, revoked
 *   create, delete, describe             {name:id,…}; null if there is none (or name, or [name,id])
 *   anything else, and every nemesis     any JSON
 * </pre>
 *
 * <p>A key is {@code topic/partition}. A value is a string or a number, and unique in a history. A record with a wrong
 * checksum is read as the value {@code null}.
 */
@NullMarked
package io.raftlog.history;

import org.jspecify.annotations.NullMarked;
