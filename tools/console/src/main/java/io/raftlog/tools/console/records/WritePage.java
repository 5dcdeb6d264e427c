package io.raftlog.tools.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.admin.Topic;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.records.RecordLine;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.util.List;

/**
 * The view of {@code records/write.jte}: the form that writes one record.
 *
 * @param apiUrl where the HTTP API takes records
 */
public record WritePage(String topic, int partitions, String apiUrl) {
    static Response show(Request request) throws Exception {
        Topic topic = Records.topic(request);
        String name = topic.name();
        var view = new WritePage(
                name, topic.partitions().size(), request.origin() + Links.to("api", "topics", name, "records"));
        return Response.page(
                        "Write a record",
                        "records/write.jte",
                        view,
                        ShellCommand.of("produce", name).with("--key", "KEY").toString())
                .under("Topics", "/topics")
                .under(name, Links.to("topics", name))
                .under("Records", Links.to("topics", name, "records"));
    }

    static Response write(Request request) throws Exception {
        String topic = Records.topic(request).name();
        String key = request.param("key");
        String partition = request.param("partition").strip();
        // Browsers send each line break of a text area as CR LF.
        String value = request.param("value").replace("\r\n", "\n");
        var record = new ProducerRecord<>(
                topic,
                partition.isEmpty() ? null : SearchForm.partition(partition),
                null,
                key.isEmpty() ? null : key.getBytes(UTF_8),
                request.param("tombstone").isEmpty() ? value.getBytes(UTF_8) : null,
                request.param("headers")
                        .lines()
                        .filter(line -> !line.isBlank())
                        .map(RecordLine::parseHeader)
                        .toList());
        RecordMetadata written =
                RecordsApi.send(request.client(), List.of(record)).get(0).get();
        return new Response.Redirect(
                Row.link(topic, written.partition(), written.offset()),
                "The record is written, and on disk on a majority of its replicas.");
    }
}
