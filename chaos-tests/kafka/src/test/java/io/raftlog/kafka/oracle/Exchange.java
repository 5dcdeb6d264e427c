package io.raftlog.kafka.oracle;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A request and its response, each converted to a tree in which ids are replaced by {@link Aliases}.
 *
 * @param response the response tree, or a description of the failure such as {@code connection closed}
 */
record Exchange(ApiKeys api, short version, Object request, Object response) {
    static Exchange of(Connection.Call<?> call, Aliases aliases, int number) {
        short version = call.header.apiVersion();
        Object request = aliases.apply(Messages.tree(call.request, version), number);
        Object response =
                call.failure() == null ? aliases.apply(Messages.tree(call.get(), version), number) : call.failure();
        return new Exchange(call.header.apiKey(), version, request, response);
    }

    /** The request's name and version, such as {@code Fetch v12}. */
    String kind() {
        return kind(api, version);
    }

    static String kind(ApiKeys api, int version) {
        return api.name + " v" + version;
    }

    /** The request as text, such as <code>ListGroups v4 {statesFilter=[Empty]}</code>. */
    String printRequest() {
        return kind() + " " + request;
    }
}
