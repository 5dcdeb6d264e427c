package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.METADATA_NONLINEARIZABLE;

import io.raftlog.checker.TopicRegister.Step;
import io.raftlog.checker.facts.Facts;
import io.raftlog.history.EventPayload;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Detects {@code metadata-nonlinearizable}: no order of the operations on a topic name is consistent with their
 * results. Failed operations, and {@code describe} operations with an unknown outcome, are ignored. If the search for a
 * name gives up, the verdict is undecided.
 */
final class TopicRegisters {
    /** The findings, and the names for which the search gave up. */
    record Result(List<Finding> findings, List<String> undecided) {}

    private TopicRegisters() {}

    static Result check(Facts facts) {
        var findings = new ArrayList<Finding>();
        var undecided = new ArrayList<String>();
        byName(facts).forEach((name, steps) -> {
            switch (new TopicRegister(steps).check()) {
                case LINEARIZABLE -> {}
                case NOT_LINEARIZABLE -> findings.add(finding(name, steps));
                case UNDECIDED ->
                    undecided.add(METADATA_NONLINEARIZABLE.label() + ": gave up on topic " + name + " with "
                            + steps.size() + " operations");
            }
        });
        return new Result(findings, undecided);
    }

    private static Map<String, List<Step>> byName(Facts facts) {
        Map<String, List<Step>> names = new TreeMap<>();
        Stream.of("create", "delete", "describe")
                .flatMap(function -> facts.operations(function).stream())
                .filter(operation -> operation.isOk() || (!operation.isFail() && !operation.is("describe")))
                .forEach(operation -> topics(operation)
                        .forEach((name, id) -> names.computeIfAbsent(name, n -> new ArrayList<>())
                                .add(new Step(operation, id))));
        return names;
    }

    /**
     * Returns the topic ids by name, from both the request and the response. The response takes precedence. A missing
     * id defaults to the operation's {@code id} detail ({@code x.id} in the history).
     */
    private static Map<String, Optional<String>> topics(Operation operation) {
        Map<String, Optional<String>> topics = new TreeMap<>();
        if (operation.request() instanceof EventPayload.Topics request) {
            topics.putAll(request.ids());
        }
        if (operation.response() instanceof EventPayload.Topics response) {
            topics.putAll(response.ids());
        }
        Optional<String> id = operation.text("id");
        if (id.isPresent()) {
            topics.replaceAll((name, stated) -> stated.isPresent() ? stated : id);
        }
        return topics;
    }

    private static Finding finding(String name, List<Step> steps) {
        String what = "no order of its " + steps.size() + " operations explains their results";
        return new Finding(
                METADATA_NONLINEARIZABLE,
                name,
                what,
                steps.stream()
                        .limit(Verdict.MAX_EXAMPLES)
                        .map(step -> step.operation().last())
                        .toList());
    }
}
