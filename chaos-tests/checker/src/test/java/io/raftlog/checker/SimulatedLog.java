package io.raftlog.checker;

import io.raftlog.history.Details;
import io.raftlog.history.Event;
import io.raftlog.history.EventPayload;
import io.raftlog.history.EventType;
import io.raftlog.history.History;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import io.raftlog.history.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;

/**
 * Simulates a correct log with random clients. The clients send (with any outcome), poll, query end offsets and commit
 * group offsets. Each operation takes effect atomically between its invocation and its completion. The history ends
 * with a final scan.
 */
final class SimulatedLog {
    private static final String GROUP = "G";

    private final Random random;
    private final List<String> keys;
    private final Map<String, List<Value>> log = new TreeMap<>();
    private final List<Event> events = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private long time;
    private long nextValue;
    private long nextProcess;
    /** The highest offset that a member has tried to commit. */
    private int requestedOffset;

    private long committed;

    private SimulatedLog(Random random, int partitions, int processes) {
        this.random = random;
        this.keys = new ArrayList<>();
        for (int n = 0; n < partitions; n++) {
            keys.add("orders/" + n);
            log(keys.get(n));
        }
        for (int n = 0; n < processes; n++) {
            clients.add(new Client());
        }
    }

    /** Generates a history with approximately the given number of operations. */
    static History history(Random random, int partitions, int processes, int operations) {
        SimulatedLog simulated = new SimulatedLog(random, partitions, processes);
        while (simulated.events.size() < 2 * operations) {
            simulated.clients.get(random.nextInt(processes)).step();
        }
        simulated.clients.forEach(Client::finish);
        simulated.scan();
        return History.of(simulated.events);
    }

    private void event(long process, EventType type, String function, EventPayload payload, Details details) {
        // The increment may be zero, so that some events share a timestamp.
        time += random.nextInt(3);
        events.add(new Event(events.size(), time, process, type, function, payload, details));
    }

    private List<Value> log(String key) {
        return log.computeIfAbsent(key, k -> new ArrayList<>());
    }

    private void scan() {
        time += 1;
        event(nextProcess, EventType.INVOKE, "final", EventPayload.of(new MicroOp.Poll()), Details.NONE);
        var reads = new TreeMap<String, List<Read>>();
        keys.forEach(key -> reads.put(key, reads(key, 0, Integer.MAX_VALUE)));
        event(nextProcess, EventType.OK, "final", EventPayload.of(new MicroOp.Polled(reads)), Details.NONE);
    }

    private List<Read> reads(String key, int from, int maxRecords) {
        var reads = new ArrayList<Read>();
        List<Value> values = log(key);
        for (int offset = from; offset < values.size() && reads.size() < maxRecords; offset++) {
            reads.add(new Read(offset, values.get(offset)));
        }
        return reads;
    }

    /** A client, which acts as one process at a time. It takes a new process number after an unknown outcome. */
    private final class Client {
        private long process = nextProcess++;
        private Map<String, Integer> positions = new TreeMap<>();
        private int phase;
        private String function = "";
        private String key = "";
        private Value value = Value.of(0);
        private EventType outcome = EventType.OK;
        private EventPayload response = EventPayload.NOTHING;
        private Details details = Details.NONE;

        /** Advances the current operation: invocation, effect, completion. */
        void step() {
            switch (phase) {
                case 0 -> invoke();
                case 1 -> takeEffect();
                default -> complete();
            }
            phase = (phase + 1) % 3;
        }

        void finish() {
            while (phase != 0) {
                step();
            }
        }

        private void invoke() {
            key = keys.get(random.nextInt(keys.size()));
            outcome = EventType.OK;
            details = Details.NONE;
            EventPayload request;
            switch (random.nextInt(8)) {
                case 0, 1, 2, 3 -> {
                    function = "send";
                    value = Value.of(nextValue++);
                    int draw = random.nextInt(10);
                    outcome = draw == 0 ? EventType.FAIL : draw == 1 ? EventType.INFO : EventType.OK;
                    request = EventPayload.of(new MicroOp.Send(key, value));
                    response = request;
                }
                case 4, 5 -> {
                    function = "poll";
                    outcome = random.nextInt(10) == 0 ? EventType.INFO : EventType.OK;
                    request = EventPayload.of(new MicroOp.Poll());
                }
                case 6 -> {
                    function = "end";
                    request = new EventPayload.Offsets(Map.of(key, OptionalLong.empty()));
                }
                default -> {
                    key = keys.get(0);
                    function = random.nextBoolean() ? "commit" : "committed";
                    details = Details.of("g", GROUP).with("gen", 1);
                    requestedOffset += function.equals("commit") ? 1 : 0;
                    value = Value.of(requestedOffset);
                    request = EventPayload.offset(key, requestedOffset);
                }
            }
            event(process, EventType.INVOKE, function, request, details);
        }

        private void takeEffect() {
            switch (function) {
                case "send" -> {
                    boolean happens = outcome == EventType.OK || (outcome == EventType.INFO && random.nextBoolean());
                    if (happens) {
                        log(key).add(value);
                    }
                    if (outcome == EventType.OK) {
                        response = EventPayload.of(new MicroOp.Sent(key, log(key).size() - 1L, value));
                    }
                }
                case "poll" -> {
                    int from = positions.getOrDefault(key, 0);
                    List<Read> reads = reads(key, from, 1 + random.nextInt(5));
                    response = EventPayload.of(new MicroOp.Polled(Map.of(key, reads)));
                    if (outcome == EventType.OK) {
                        positions.put(key, from + reads.size());
                    }
                }
                case "end" -> response = EventPayload.offset(key, log(key).size());
                case "commit" -> {
                    committed = Math.max(committed, ((Value.Whole) value).number());
                    response = EventPayload.offset(key, ((Value.Whole) value).number());
                }
                default ->
                    response = new EventPayload.Offsets(
                            Map.of(key, committed == 0 ? OptionalLong.empty() : OptionalLong.of(committed)));
            }
        }

        private void complete() {
            event(process, outcome, function, response, details);
            if (outcome == EventType.INFO) {
                process = nextProcess++;
                positions = new TreeMap<>();
            }
        }
    }
}
