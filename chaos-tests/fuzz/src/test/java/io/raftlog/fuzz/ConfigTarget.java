package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Loads a configuration file. Invariant: the file is accepted, or it is refused with a message that names the file or a
 * key. No node is started, because it would write to any path and connect to any host that the input names.
 */
record ConfigTarget(Path directory) implements FuzzTarget {
    private static final String MINIMAL =
            "cluster.id=c\nnode.id=1\ndata.dir=/d\ncluster.nodes=1@h:9501,2@[::1]:9501,3@10.0.0.3:9501\n";

    @Override
    public List<byte[]> seeds() {
        List<byte[]> seeds = new ArrayList<>(List.of(Inputs.bytes(MINIMAL + "peer.routes=h:9501=g:1\n")));
        for (ConfigDef.ConfigKey key : NodeConfig.definitions().configKeys().values()) {
            if (key.hasDefault()) {
                String value = Objects.requireNonNullElse(ConfigDef.convertToString(key.defaultValue, key.type), "");
                seeds.add(Inputs.bytes(MINIMAL + key.name + "=" + (value.isEmpty() ? "h:1" : value) + "\n"));
            }
        }
        return seeds;
    }

    @Override
    public void run(byte[] input) throws IOException {
        Path file = Files.write(directory.resolve("node.properties"), input);
        try {
            NodeConfig.load(file, Map.of(), Map.of());
        } catch (NodeStartException e) {
            List<String> places = new ArrayList<>(NodeConfig.definitions().names());
            places.add(file.toString());
            assertThat(e.refusal().message() + e.refusal().hint()).containsAnyOf(places.toArray(String[]::new));
        }
    }
}
