package io.raftlog.demo;

/**
 * A record of the demo.
 *
 * @param id the record's position in the order of sending, from 0
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
record DemoRecord(long id, byte[] key, byte[] value) {}
