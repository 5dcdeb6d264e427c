package io.raftlog.verify.kafka;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.verify.CheckedValue;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A non-idempotent producer that pipelines its requests, as librdkafka does by default. It writes a burst of requests
 * to one connection before it reads the first response, and never retries. Bursts of small requests cycle through the
 * compression codecs. Bursts of large requests exceed a partition's limit on bytes in flight. Each round uses a new
 * topic, which is scanned and then deleted to free disk space.
 */
final class PipelineWorkload extends TopicWorkload {
    private static final String LARGE = "large requests";
    private static final String UNACKNOWLEDGED = "not acknowledged";
    private static final int SMALL_BURSTS = 12;
    private static final int SMALL_REQUESTS = 50;
    private static final int MAX_SMALL_BYTES = 2_000;
    private static final int LARGE_REQUESTS = 40;
    private static final int LARGE_BYTES = 900_000;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(3);

    /** @param counter the activity counter to increment when the request is acknowledged */
    private record Request(long process, long value, MemoryRecords batch, String counter) {}

    private RecordedTopic topic = topic("-0", 1);
    private int topics;

    PipelineWorkload(KafkaLibrary library, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        super("pipelined", library, plan, journal, stop);
        activity.require(LARGE);
        for (CompressionType codec : CompressionType.values()) {
            activity.require(counter(codec));
        }
        activity.add(UNACKNOWLEDGED, 0);
    }

    @Override
    void round() throws InterruptedException {
        if (topic.isUsable()) {
            topic.scan();
        }
        createNext();
        int large = random.nextInt(SMALL_BURSTS);
        for (int i = 0; i < SMALL_BURSTS && !pause(MAX_PAUSE); i++) {
            burst(i == large ? large() : small());
        }
    }

    @Override
    void lastRound() {
        if (!topic.isUsable()) {
            createNext();
        }
        if (burst(small()) < SMALL_REQUESTS) {
            throw new OutcomeUnknownException(
                    Refusal.of(ErrorCode.NOT_READY, topic.name() + " did not accept a burst of small requests"), null);
        }
        burst(large());
        topic.scan();
    }

    private void createNext() {
        if (topic.isUsable()) {
            topics++;
        }
        topic.delete();
        // Use a new topic name. This workload's Produce requests carry no topic id, so a delayed request could
        // otherwise reach a new topic with the same name.
        topic = topic.name().endsWith("-" + topics) ? topic : topic("-" + topics, 1);
        topic.create(Map.of());
    }

    private List<Request> small() {
        CompressionType[] codecs = CompressionType.values();
        return IntStream.range(0, SMALL_REQUESTS)
                .mapToObj(i -> codecs[i % codecs.length])
                .map(codec -> request(codec, random.nextInt(MAX_SMALL_BYTES), counter(codec)))
                .toList();
    }

    private List<Request> large() {
        return Stream.generate(() -> request(CompressionType.NONE, LARGE_BYTES, LARGE))
                .limit(LARGE_REQUESTS)
                .toList();
    }

    private Request request(CompressionType codec, int bytes, String counter) {
        CheckedValue value = newValue("k", bytes);
        MemoryRecords batch = MemoryRecords.withRecords(
                Compression.of(codec).build(),
                new SimpleRecord(System.currentTimeMillis(), value.keyBytes(), value.encode()));
        return new Request(journal.newProcess(), value.value(), batch, counter);
    }

    private static String counter(CompressionType codec) {
        return codec == CompressionType.NONE ? "uncompressed" : codec.name;
    }

    /** Sends a burst of requests on a new connection, and returns the number that were acknowledged. */
    private int burst(List<Request> requests) {
        Node leader = leader().orElse(null);
        if (leader == null) {
            return 0;
        }
        List<Request> sent = new ArrayList<>();
        int responses = 0;
        int acknowledged = 0;
        try (ProduceConnection connection = new ProduceConnection(library.baseConfig())) {
            connection.connect(leader);
            send(connection, requests, sent);
            for (; responses < sent.size(); responses++) {
                acknowledged += onResponse(sent.get(responses), connection.receive()) ? 1 : 0;
            }
        } catch (IOException e) {
            sent.subList(responses, sent.size())
                    .forEach(request -> failed(
                            request,
                            new OutcomeUnknownException(Refusal.of(ErrorCode.CONNECTION_LOST, e.toString()), e)));
        }
        return acknowledged;
    }

    private Optional<Node> leader() {
        try {
            return Optional.ofNullable(topic.describe().partitions().get(0).leader())
                    .filter(node -> !node.isEmpty());
        } catch (RaftlogException recorded) {
            return Optional.empty();
        }
    }

    private void send(ProduceConnection connection, List<Request> requests, List<Request> sent) {
        long id = -journal.newProcess();
        Details details = Details.of("conn", id).with("pid", id).with("untimed", true);
        try {
            for (Request request : requests) {
                journal.recorder()
                        .invoke(request.process(), "send", payload(request), details.with("prog", (long) sent.size()));
                sent.add(request);
                connection.send(partition(), request.batch());
            }
        } catch (IOException e) {
            // Sending failed. Read the responses anyway, because the node may have sent some before it closed the
            // connection.
        }
    }

    /** Records the response, and returns whether it is an acknowledgement. */
    private boolean onResponse(Request request, PartitionProduceResponse response) {
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.NONE) {
            EventPayload sent =
                    WorkloadJournal.sent(topic.recorded(partition()), response.baseOffset(), request.value());
            journal.recorder().ok(request.process(), "send", sent, Details.NONE);
            activity.add(request.counter(), 1);
            return true;
        }
        failed(request, KafkaFailures.translated(error.exception(response.errorMessage())));
        return false;
    }

    private void failed(Request request, RaftlogException failure) {
        journal.failed(request.process(), "send", payload(request), Details.NONE, failure);
        activity.add(UNACKNOWLEDGED, 1);
    }

    private EventPayload payload(Request request) {
        return WorkloadJournal.sendRequest(topic.recorded(partition()), request.value());
    }

    private TopicPartition partition() {
        return new TopicPartition(topic.name(), 0);
    }
}
