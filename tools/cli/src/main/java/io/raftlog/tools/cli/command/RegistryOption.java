package io.raftlog.tools.cli.command;

import io.raftlog.tools.admin.schema.RecordDecoder;
import picocli.CommandLine.Option;

/** The option of the commands that show records by a schema registry. */
public final class RegistryOption {
    @Option(
            names = "--schema-registry",
            paramLabel = "URL",
            description = "Show and filter Avro and Protobuf as JSON, by the schemas of this registry. Its login: $"
                    + RecordDecoder.USER_INFO_VARIABLE + ".")
    String url = "";

    public RecordDecoder decoder(Stdio stdio) {
        return RecordDecoder.of(url, stdio.variable(RecordDecoder.USER_INFO_VARIABLE));
    }
}
