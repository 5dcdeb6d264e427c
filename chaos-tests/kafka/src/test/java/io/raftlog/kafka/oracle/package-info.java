/**
 * Differential tests of raftlog's Kafka listener, with a real Kafka broker as the oracle.
 *
 * <pre>
 *                 ┌─► Session ─► Kafka   ─► exchanges ─┐
 *  Scenario, seed ┤                                    ├─► Difference ─► in differences.yaml, or the test fails
 *                 └─► Session ─► raftlog ─► exchanges ─┘
 * </pre>
 *
 * A scenario generates random requests from a seed. It runs once against each broker, and takes ids and epochs from
 * that broker's responses. The responses are then compared field by field.
 */
package io.raftlog.kafka.oracle;
