package io.raftlog.broker.listener.kafka;

import io.raftlog.log.StoredBatches;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/** Records of a response that are still in their file; see {@link ResponseWriter}. */
record FetchedRecords(StoredBatches batches) implements BaseRecords {
    @Override
    public int sizeInBytes() {
        return batches.sizeInBytes();
    }

    /** Not supported; only Kafka's own network layer calls this method. */
    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException();
    }
}
