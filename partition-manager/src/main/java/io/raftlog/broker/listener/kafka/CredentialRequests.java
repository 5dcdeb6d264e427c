package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.SecurityHandler;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554). A user exists while it has a credential.
 *
 * <p>Thread-safe.
 */
final class CredentialRequests {
    /** The mechanisms in the order of their numbers in Kafka's protocol, which begin at 1. */
    private static final List<ScramMechanism> MECHANISMS =
            List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);

    private static final String NAMED_TWICE = "the request names this user more than once";

    private record Change(String user, Supplier<CompletableFuture<Void>> action) {}

    private final SecurityHandler security;

    CredentialRequests(KafkaBackend backend) {
        this.security = backend.handlers().security();
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeUserScramCredentialsRequest>serve(
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                (context, request) -> ApiResults.attempt(
                        request,
                        () -> security.read()
                                .thenApply(image -> describe(request.data().users(), image))));
        apis.<AlterUserScramCredentialsRequest>serve(
                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                (context, request) -> alter(KafkaGroups.callerOf(context), request.data()));
    }

    /** @param requested null or empty for all users */
    private static DescribeUserScramCredentialsResponseData describe(
            @Nullable List<UserName> requested, AccessImage image) {
        Collection<String> names = requested == null || requested.isEmpty()
                ? image.users().keySet()
                : requested.stream().map(UserName::name).toList();
        Set<String> duplicates = Duplicates.of(names, name -> name);
        var response = new DescribeUserScramCredentialsResponseData();
        for (String name : new LinkedHashSet<>(names)) {
            var result = new DescribeUserScramCredentialsResult().setUser(name);
            Optional<User> user = image.user(name);
            if (duplicates.contains(name)) {
                result.setErrorCode(Errors.DUPLICATE_RESOURCE.code()).setErrorMessage(NAMED_TWICE);
            } else if (user.isEmpty()) {
                result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code()).setErrorMessage("there is no such user");
            } else {
                result.setCredentialInfos(user.get().credentials().stream()
                        .map(credential -> new CredentialInfo()
                                .setMechanism((byte) (MECHANISMS.indexOf(credential.mechanism()) + 1))
                                .setIterations(credential.iterations()))
                        .toList());
            }
            response.results().add(result);
        }
        return response;
    }

    /** As in Kafka, a request may have only one change for each user. */
    private CompletableFuture<AlterUserScramCredentialsResponseData> alter(
            Caller caller, AlterUserScramCredentialsRequestData request) {
        Map<String, List<Change>> byUser = Stream.concat(
                        request.deletions().stream()
                                .map(deletion -> new Change(deletion.name(), () -> delete(caller, deletion))),
                        request.upsertions().stream()
                                .map(upsertion -> new Change(upsertion.name(), () -> upsert(caller, upsertion))))
                .collect(Collectors.groupingBy(Change::user, LinkedHashMap::new, Collectors.toList()));
        return ApiResults.forEach(
                        byUser.values(),
                        changes -> ApiResults.errorOf(() -> {
                                    if (changes.size() > 1) {
                                        throw new DuplicateResourceException(NAMED_TWICE);
                                    }
                                    return changes.get(0).action().get();
                                })
                                .thenApply(error -> new AlterUserScramCredentialsResult()
                                        .setUser(changes.get(0).user())
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message())))
                .thenApply(new AlterUserScramCredentialsResponseData()::setResults);
    }

    private CompletableFuture<Void> delete(Caller caller, ScramCredentialDeletion deletion) {
        return security.alterCredentials(caller, deletion.name(), List.of(), List.of(mechanism(deletion.mechanism())));
    }

    private CompletableFuture<Void> upsert(Caller caller, ScramCredentialUpsertion upsertion) {
        ScramMechanism mechanism = mechanism(upsertion.mechanism());
        if (upsertion.saltedPassword().length == 0) {
            throw new UnacceptableCredentialException("the salted password is empty");
        }
        var credential = ScramCredential.ofSaltedPassword(
                mechanism, upsertion.saltedPassword(), upsertion.salt(), upsertion.iterations());
        return security.alterCredentials(caller, upsertion.name(), List.of(credential), List.of());
    }

    private static ScramMechanism mechanism(byte number) {
        if (number < 1 || number > MECHANISMS.size()) {
            throw new UnsupportedSaslMechanismException("unknown SCRAM mechanism " + number);
        }
        return MECHANISMS.get(number - 1);
    }
}
