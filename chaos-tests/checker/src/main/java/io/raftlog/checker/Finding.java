package io.raftlog.checker;

import io.raftlog.history.Event;
import java.util.List;

/**
 * One occurrence of an anomaly.
 *
 * <p>Immutable.
 *
 * @param place the subject of the finding, such as a partition, a group or a topic
 * @param what a description of the finding, with the values and offsets involved
 * @param events the events that prove the anomaly
 */
public record Finding(Anomaly anomaly, String place, String what, List<Event> events) {
    public Finding {
        events = List.copyOf(events);
    }

    static Finding of(Anomaly anomaly, String place, String what, Event... events) {
        return new Finding(anomaly, place, what, List.of(events));
    }
}
