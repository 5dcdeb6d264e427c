package io.raftlog.verify.cli;

import io.raftlog.common.FileTree;
import io.raftlog.fault.Testbed;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.verify.Killable;
import io.raftlog.verify.Migration;
import io.raftlog.verify.Programs;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.kafka.KafkaCluster;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;

/** Verifies a move to a testbed, and ends the processes that the move has started. */
record MirrorRun(Testbed target, VerifyPlan plan, String groupProtocol, Consumer<String> progress) {
    VerifyResult fromRaftlog(Testbed source) throws IOException, InterruptedException {
        TemporaryResource<Programs> programs = programs();
        try {
            return from(source.cluster().kafkaServers(), Killable.nodesOf(source.cluster()), programs.get());
        } finally {
            programs.remove();
        }
    }

    /** The broker's data is part of the report, unless the verification passes. */
    VerifyResult fromKafka(String classPath) throws IOException, InterruptedException {
        TemporaryResource<Programs> programs = programs();
        Path data = plan.report().resolve("kafka");
        VerifyResult result;
        try {
            var kafka = new KafkaCluster(classPath, data, programs.get());
            result = from(kafka.address(), kafka, programs.get());
        } finally {
            programs.remove();
        }
        if (result.passed()) {
            FileTree.delete(data);
        }
        return result;
    }

    private TemporaryResource<Programs> programs() throws IOException {
        return TemporaryResource.of(() -> new Programs(plan.report().resolve("logs")), Programs::close);
    }

    private VerifyResult from(String servers, Killable nodes, Programs programs)
            throws IOException, InterruptedException {
        var source = new Migration.Source(new KafkaLibrary(servers, groupProtocol), servers, nodes);
        var clients = new KafkaLibrary(
                target.cluster().kafkaServers(), groupProtocol, Map.of(), TestbedFactory.consumerRacks(target));
        return Verification.run(
                new Migration(source, target.cluster(), programs, plan, progress), target, clients, plan, progress);
    }
}
