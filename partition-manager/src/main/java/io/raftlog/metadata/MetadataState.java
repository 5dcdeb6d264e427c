package io.raftlog.metadata;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The metadata of a cluster, the log of its consumer groups, and its transactions. Pure: no files, clock or randomness, so all replicas
 * that apply the same commands have equal state.
 *
 * <p>Confined to the apply thread of the metadata group.
 */
public final class MetadataState {
    /** Most producer ids that one command can allocate. */
    static final int MAX_PRODUCER_ID_BLOCK = 1_000_000;

    private final GroupLogState groupLog;
    private final Transactions transactions;
    private final TransactionSenders senders;
    private MetadataImage image;

    public MetadataState() {
        this(MetadataImage.EMPTY);
    }

    /** A separate state that starts from the image. */
    public MetadataState(MetadataImage image) {
        this(image, GroupLogImage.EMPTY);
    }

    MetadataState(MetadataImage image, GroupLogImage groups) {
        this(image, groups, List.of(), Map.of());
    }

    MetadataState(MetadataSnapshot snapshot) {
        this(snapshot.image(), snapshot.groups(), snapshot.transactions(), snapshot.transactionSenders());
    }

    private MetadataState(
            MetadataImage image, GroupLogImage groups, List<Transaction> transactions, Map<Long, Long> senders) {
        this.image = image;
        this.senders = new TransactionSenders(senders);
        this.transactions = new Transactions(transactions);
        groupLog = new GroupLogState(groups);
    }

    /** The same object until something changes. */
    public MetadataImage image() {
        return image;
    }

    /** The group log. Not part of the image, because it changes with every commit. */
    GroupLogImage groupLog() {
        return groupLog.image();
    }

    /** Not part of the image, because they change all the time. */
    Transactions transactions() {
        return transactions;
    }

    Map<Long, Long> transactionSenders() {
        return senders.all();
    }

    /** Carries out a command, or refuses it and changes nothing. */
    public MetadataReply apply(MetadataCommand command) {
        Decision decision = command.match(new Decider());
        image = decision.next();
        return decision.reply();
    }

    /** The moves after which all nodes hold and lead about equally many replicas. */
    public static List<MembershipCommand.Move> movesToEvenOut(MetadataImage image) {
        return new ReplicaMoves(new MetadataDraft(image))
                .plan()
                .evenOut(image.membership().reassignments().keySet());
    }

    private final class Decider implements MetadataCommand.Cases<Decision> {
        @Override
        public Decision registerNode(MetadataCommand.RegisterNode command) {
            return new RegistrationRules(draft()).register(command);
        }

        @Override
        public Decision createTopic(MetadataCommand.CreateTopic command) {
            return new TopicDecisions(draft()).create(command);
        }

        @Override
        public Decision alterTopic(MetadataCommand.AlterTopic command) {
            return new TopicDecisions(draft()).alter(command);
        }

        @Override
        public Decision deleteTopic(MetadataCommand.DeleteTopic command) {
            Decision decision = new TopicDecisions(draft()).delete(command);
            if (decision.next().topic(command.topicId()).isEmpty()) {
                transactions.topicDeleted(command.topicId());
            }
            return decision;
        }

        @Override
        public Decision alterGroupConfigs(MetadataCommand.AlterGroupConfigs command) {
            MetadataDraft draft = draft();
            return image.groupConfigs().refusal(command).map(draft::refused).orElseGet(() -> {
                draft.configure(image.groupConfigs().after(command));
                return draft.done();
            });
        }

        @Override
        public Decision allocateProducerIds(MetadataCommand.AllocateProducerIds command) {
            MetadataDraft draft = draft();
            if (command.count() < 1 || command.count() > MAX_PRODUCER_ID_BLOCK) {
                return draft.refused(Refusal.of(
                        ErrorCode.INVALID_REQUEST,
                        command.count() + " producer ids are not in 1.." + MAX_PRODUCER_ID_BLOCK));
            }
            long first = draft.allocateProducerIds(command.count());
            return draft.replied(new MetadataReply.ProducerIds(first, first + command.count()));
        }

        @Override
        public Decision barrier(MetadataCommand.Barrier command) {
            return new Decision(image, new MetadataReply.Done(image.version()));
        }

        @Override
        public Decision raiseLevel(MetadataCommand.RaiseLevel command) {
            MetadataDraft draft = draft();
            if (command.level() <= image.level()) {
                return draft.done();
            }
            Set<Integer> others = new TreeSet<>(image.nodes().keySet());
            others.removeAll(command.ableNodes());
            if (!others.isEmpty()) {
                return draft.refused(new Refusal(
                        ErrorCode.LEVEL_TOO_LOW,
                        "not known of nodes " + others + " whether they can do cluster level " + command.level(),
                        "see the nodes: raftlog cluster upgrade"));
            }
            draft.raiseLevel(command.level());
            return draft.done();
        }

        @Override
        public Decision openGroupLog(MetadataCommand.OpenGroupLog command) {
            return new Decision(image, groupLog.open(command));
        }

        @Override
        public Decision appendGroupRecords(MetadataCommand.AppendGroupRecords command) {
            return new Decision(image, groupLog.append(command));
        }

        @Override
        public Decision changeTransactions(MetadataCommand.ChangeTransactions command) {
            if (command.coordinator() != 0 && command.coordinator() != groupLog.epoch()) {
                return draft().refused(groupLog.stale(command.coordinator()));
            }
            if (!senders.isNew(command)) {
                return draft().refused(Refusal.of(
                        ErrorCode.METADATA_UNAVAILABLE,
                        "these commands were carried out before; what came of it is lost"));
            }
            return new Decision(
                    image,
                    new MetadataReply.Transactions(command.changes().stream()
                            .map(change -> transactions.apply(change, this::exists))
                            .toList()));
        }

        private boolean exists(PartitionId partition) {
            return image.topic(partition.topicId())
                    .filter(topic -> partition.partition() < topic.partitions().size())
                    .isPresent();
        }

        @Override
        public Decision membership(MembershipCommand command) {
            return command.matchMembership(new MembershipRules(draft()));
        }

        private MetadataDraft draft() {
            return new MetadataDraft(image);
        }
    }
}
