package io.raftlog.raft.journal;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * An entry on its way from a {@link ReplicaLog} to the disk.
 *
 * @param sequence the number of its journal record
 * @param entry the entry without its data
 * @param flushed completes with the entry's index once the entry and its data are durable
 */
record Append(ReplicaLog log, long sequence, LogEntryProto entry, ByteString data, CompletableFuture<Long> flushed) {}
