package io.raftlog.tools.admin.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.Racks;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds what the loss of a rack would stop, from the placement alone. Raft groups with a single member are left out,
 * because no placement helps them.
 *
 * <p>Immutable.
 */
final class RackCheck {
    /** With fewer racks, one of them always has half of a group's voters. */
    private static final int MIN_RACKS = 3;

    private final List<ClusterDescription.Node> nodes;
    private final List<Topic> topics;
    private final Map<Integer, String> rackByNode;
    private final List<HealthView.RackLoss> losses;

    RackCheck(ClusterDescription cluster, List<Topic> topics) {
        this.nodes = cluster.nodes();
        this.topics = topics;
        this.rackByNode = nodes.stream()
                .filter(node -> !node.rack().isEmpty())
                .collect(Collectors.toMap(ClusterDescription.Node::nodeId, ClusterDescription.Node::rack));
        this.losses = rackByNode.isEmpty() ? List.of() : findLosses();
    }

    /** The racks whose loss would stop something, in the order of their names. Empty if no node has a rack. */
    List<HealthView.RackLoss> losses() {
        return losses;
    }

    private List<HealthView.RackLoss> findLosses() {
        List<String> ofMetadata = indispensable(nodes.stream()
                .filter(ClusterDescription.Node::voter)
                .map(ClusterDescription.Node::nodeId)
                .toList());
        SortedMap<String, List<String>> stopped = new TreeMap<>();
        ofMetadata.forEach(rack -> stopped.put(rack, new ArrayList<>()));
        for (Topic topic : topics) {
            for (Topic.Partition partition : topic.partitions()) {
                for (String rack : indispensable(partition.replicas())) {
                    stopped.computeIfAbsent(rack, name -> new ArrayList<>())
                            .add(new TopicPartition(topic.name(), partition.partition()).toString());
                }
            }
        }
        return stopped.entrySet().stream()
                .map(rack ->
                        new HealthView.RackLoss(rack.getKey(), ofMetadata.contains(rack.getKey()), rack.getValue()))
                .toList();
    }

    private List<String> indispensable(List<Integer> voters) {
        return voters.size() == 1
                ? List.of()
                : Racks.indispensable(voters.stream()
                        .map(node -> rackByNode.getOrDefault(node, ""))
                        .toList());
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        // A node that is not reachable may be a founder that has not registered its rack yet.
        List<String> without = nodes.stream()
                .filter(node -> node.reachable() && node.rack().isEmpty())
                .map(node -> "node " + node.nodeId())
                .toList();
        if (!rackByNode.isEmpty() && !without.isEmpty()) {
            warnings.add("no rack: " + HealthView.abbreviate(without)
                    + "; such nodes count as one rack: set node.rack, and restart them");
        }
        losses.forEach(loss -> warnings.add(describe(loss)));
        Set<String> racks = Set.copyOf(rackByNode.values());
        int count = racks.size() + (without.isEmpty() ? 0 : 1);
        if (!losses.isEmpty() && count < MIN_RACKS) {
            warnings.add("the cluster has " + Units.plural(count, "rack") + ", and needs " + MIN_RACKS
                    + " to survive the loss of one; add nodes in another rack:  raftlog node add");
        } else if (losses.stream().anyMatch(loss -> !loss.partitions().isEmpty())) {
            warnings.add("spread the replicas over the racks:  raftlog cluster rebalance --apply");
        }
        warnings.addAll(unknownLeaderRacks(racks));
        return warnings;
    }

    private static String describe(HealthView.RackLoss loss) {
        List<String> stopped = new ArrayList<>();
        if (loss.stopsMetadata()) {
            stopped.add("the metadata");
        }
        if (!loss.partitions().isEmpty()) {
            stopped.add(Units.plural(loss.partitions().size(), "partition") + ": "
                    + HealthView.abbreviate(loss.partitions()));
        }
        return "the loss of " + Racks.describe(loss.rack()) + " would stop " + String.join(" and ", stopped);
    }

    private List<String> unknownLeaderRacks(Collection<String> racks) {
        SortedMap<String, List<String>> topicsByRack = new TreeMap<>();
        for (Topic topic : topics) {
            for (String rack : new TreeSet<>(
                    TopicConfigs.leaderRacks(topic.hidesConfigs() ? topic.effectiveConfigs() : topic.configs()))) {
                if (!racks.contains(rack)) {
                    topicsByRack
                            .computeIfAbsent(rack, name -> new ArrayList<>())
                            .add(topic.name());
                }
            }
        }
        return topicsByRack.entrySet().stream()
                .map(rack -> "no node is in rack " + rack.getKey() + ", which is in the " + TopicConfigs.LEADER_RACKS
                        + " of " + HealthView.abbreviate(rack.getValue()) + "; see the racks:  raftlog node list")
                .toList();
    }
}
