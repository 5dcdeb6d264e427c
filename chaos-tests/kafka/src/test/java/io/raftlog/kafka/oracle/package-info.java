/**
 * Kafka as the oracle of raftlog's Kafka port.
 *
 * <pre>
 *                 ┌─► Session ─► Kafka   ─► exchanges ─┐
 *  Scenario, seed ┤                                    ├─► Difference ─► in differences.yaml, or the test fails
 *                 └─► Session ─► raftlog ─► exchanges ─┘
 * </pre>
 *
 * A scenario is a script that draws its requests from a seed. It runs once against each broker, and takes ids and
 * epochs from that broker's responses. The responses are then compared field by field.
 */
package io.raftlog.kafka.oracle;
