package io.raftlog.demo;

/**
 * A record that the demo sends.
 *
 * @param id the record's position in the order of sending, from 0
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
record DemoRecord(long id, byte[] key, byte[] value) {}
