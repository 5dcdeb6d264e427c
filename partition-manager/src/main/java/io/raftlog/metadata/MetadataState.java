package io.raftlog.metadata;

import io.raftlog.metadata.access.AccessDraft;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.AlterGroupConfigs;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.RaiseLevel;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The metadata of a cluster, the log of its consumer groups, and its transactions. The class uses no files, clock or
 * randomness, so all replicas that apply the same commands have equal state. That must also hold for replicas of different
 * versions, so the rules of a released cluster level never change: see CONTRIBUTING.md.
 *
 * <p>Confined to the apply thread of the metadata group.
 */
public final class MetadataState {
    /** The maximum number of producer ids that one command can allocate. */
    static final int MAX_PRODUCER_ID_BLOCK = 1_000_000;

    private final GroupLogState groupLog;
    private final Transactions transactions;
    private final TransactionSenders senders;
    private MetadataImage image;

    public MetadataState() {
        this(MetadataImage.EMPTY);
    }

    /** Creates an independent state from an image, for example for a dry run. */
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

    /** The current image. It is the same object until the metadata changes. */
    public MetadataImage image() {
        return image;
    }

    /** The group log. It is not part of the image, because it changes with every offset commit. */
    GroupLogImage groupLog() {
        return groupLog.image();
    }

    long groupLogEpoch() {
        return groupLog.epoch();
    }

    /** Returns the transactions. They are not part of the image, because they change too often. */
    Transactions transactions() {
        return transactions;
    }

    Map<Long, Long> transactionSenders() {
        return senders.all();
    }

    /** Copies references only. The result does not change with later commands. */
    MetadataSnapshot snapshot(EntryPosition applied) {
        return new MetadataSnapshot(applied, image, groupLog(), transactions.all(), senders.all());
    }

    /** Applies a command. A refused command changes nothing. */
    public MetadataReply apply(Command command) {
        Decision decision = decide(command);
        image = decision.next();
        return decision.reply();
    }

    private Decision decide(Command command) {
        return switch (command.getCommandCase()) {
            case REGISTER_NODE -> new RegistrationRules(draft()).register(command.getRegisterNode());
            case CREATE_TOPIC, ALTER_TOPIC, ALTER_TOPIC_DEFAULTS -> TopicDecisions.apply(draft(), command);
            case DELETE_TOPIC ->
                deleteTopic(
                        ByteStrings.uuid(command.getDeleteTopic().getTopicId()),
                        command.getDeleteTopic().getSilentNodesList());
            case ALTER_GROUP_CONFIGS -> alterGroupConfigs(command.getAlterGroupConfigs());
            case ALLOCATE_PRODUCER_IDS ->
                allocateProducerIds(command.getAllocateProducerIds().getCount());
            case BARRIER -> new Decision(image, new MetadataReply.Done(image.version()));
            case RAISE_LEVEL -> raiseLevel(command.getRaiseLevel());
            case OPEN_GROUP_LOG ->
                new Decision(image, groupLog.open(command.getOpenGroupLog().getEpoch()));
            case APPEND_GROUP_RECORDS -> new Decision(image, groupLog.append(command.getAppendGroupRecords()));
            case CHANGE_TRANSACTIONS -> changeTransactions(command.getChangeTransactions());
            case MEMBERSHIP -> changeMembership(command.getMembership());
            case ACCESS -> changeAccess(command.getAccess());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("empty command");
        };
    }

    private Decision changeMembership(ChangeMembership change) {
        Decision decision = new MembershipRules(draft()).decide(change);
        if (change.hasRecover() && !(decision.reply() instanceof MetadataReply.Refused)) {
            RecoveryRules.fence(change.getRecover(), transactions);
        }
        return decision;
    }

    private Decision deleteTopic(UUID topicId, List<Integer> silentNodes) {
        Decision decision = TopicDecisions.delete(draft(), topicId, silentNodes);
        if (decision.next().topic(topicId).isEmpty()) {
            transactions.topicDeleted(topicId);
        }
        return decision;
    }

    private Decision alterGroupConfigs(AlterGroupConfigs command) {
        MetadataDraft draft = draft();
        return image.groupConfigs().refusal(command).map(draft::refused).orElseGet(() -> {
            draft.configure(image.groupConfigs().after(command));
            return draft.done();
        });
    }

    private Decision changeAccess(ChangeAccess command) {
        MetadataDraft draft = draft();
        var access = new AccessDraft(
                image.access(), command, image.version() + 1, image.nodes().keySet());
        if (access.isObsolete()) {
            return draft.done();
        }
        return access.apply().map(draft::refused).orElseGet(() -> {
            draft.changeAccess(access.result());
            return draft.done();
        });
    }

    private Decision allocateProducerIds(int count) {
        MetadataDraft draft = draft();
        if (count < 1 || count > MAX_PRODUCER_ID_BLOCK) {
            return draft.refused(Refusal.of(
                    ErrorCode.INVALID_REQUEST, count + " producer ids are not in 1.." + MAX_PRODUCER_ID_BLOCK));
        }
        long first = draft.allocateProducerIds(count);
        return draft.replied(new MetadataReply.ProducerIds(first, first + count));
    }

    private Decision raiseLevel(RaiseLevel command) {
        MetadataDraft draft = draft();
        if (command.getLevel() <= image.level()) {
            return draft.done();
        }
        Set<Integer> unconfirmed = new TreeSet<>(image.nodes().keySet());
        command.getAbleNodesList().forEach(unconfirmed::remove);
        if (!unconfirmed.isEmpty()) {
            return draft.refused(new Refusal(
                    ErrorCode.LEVEL_TOO_LOW,
                    "nodes " + unconfirmed + " are not known to support cluster level " + command.getLevel(),
                    "see the nodes: raftlog cluster upgrade"));
        }
        draft.raiseLevel(command.getLevel(), FoundingId.fromProto(command.getFoundingId()));
        return draft.done();
    }

    private Decision changeTransactions(ChangeTransactions command) {
        if (command.getCoordinator() != 0 && command.getCoordinator() != groupLog.epoch()) {
            return draft().refused(groupLog.stale(command.getCoordinator()));
        }
        if (!senders.isNew(command)) {
            return draft().refused(Refusal.of(
                    ErrorCode.METADATA_UNAVAILABLE, "these commands were applied before, and their results are lost"));
        }
        return new Decision(
                image,
                new MetadataReply.Transactions(command.getChangesList().stream()
                        .map(change -> transactions.apply(change, image::contains))
                        .toList()));
    }

    private MetadataDraft draft() {
        return new MetadataDraft(image);
    }
}
