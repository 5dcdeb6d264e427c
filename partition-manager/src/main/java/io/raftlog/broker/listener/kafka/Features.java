package io.raftlog.broker.listener.kafka;

import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData.UpdatableFeatureResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;
import org.apache.kafka.server.common.GroupVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.ShareVersion;
import org.apache.kafka.server.common.StreamsVersion;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * The Kafka feature levels (KIP-584) that raftlog implements. Clients use them to choose their protocols, and
 * management UIs derive the Kafka version from {@code metadata.version}. The levels cannot be changed.
 *
 * <p>Immutable.
 *
 * @param clusterLevel the cluster level in this node's copy of the metadata
 */
record Features(int clusterLevel) {
    private static final Map<String, Short> SUPPORTED = new TreeMap<>(Map.of(
            MetadataVersion.FEATURE_NAME,
            // The later levels of 4.4 promise address ranges in ACLs, and the unregistration of controllers.
            MetadataVersion.IBP_4_4_IV0.featureLevel(),
            GroupVersion.FEATURE_NAME,
            GroupVersion.GV_1.featureLevel(),
            ShareVersion.FEATURE_NAME,
            ShareVersion.SV_1.featureLevel(),
            StreamsVersion.FEATURE_NAME,
            StreamsVersion.SV_1.featureLevel(),
            TransactionVersion.FEATURE_NAME,
            TransactionVersion.TV_2.featureLevel()));

    ApiVersionsResponseData addTo(ApiVersionsResponseData response) {
        SUPPORTED.forEach((name, level) -> response.supportedFeatures()
                .add(new SupportedFeatureKey()
                        .setName(name)
                        .setMinVersion(level)
                        .setMaxVersion(level)));
        SUPPORTED.forEach((name, level) -> response.finalizedFeatures()
                .add(new FinalizedFeatureKey()
                        .setName(name)
                        .setMinVersionLevel(level)
                        .setMaxVersionLevel(level)));
        // Clients adopt the features with the highest epoch. The cluster level serves as the epoch, because it only
        // rises.
        return response.setFinalizedFeaturesEpoch(clusterLevel);
    }

    /** Handles UpdateFeatures, which succeeds only if the request does not change any level. */
    UpdateFeaturesResponseData update(UpdateFeaturesRequest request) {
        var response = new UpdateFeaturesResponseData().setErrorMessage(null);
        for (FeatureUpdateKey update : request.data().featureUpdates()) {
            short level = SUPPORTED.getOrDefault(update.feature(), (short) 0);
            if (update.maxVersionLevel() != level) {
                return new UpdateFeaturesResponseData()
                        .setErrorCode(Errors.INVALID_UPDATE_VERSION.code())
                        .setErrorMessage(update.feature() + " has level " + level + ", and raftlog supports no other");
            }
            response.results().add(new UpdatableFeatureResult().setFeature(update.feature()));
        }
        return response;
    }
}
