package io.raftlog.demo;

/**
 * A record of the demo.
 *
 * @param id from 0, increasing by one in the order of sending
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record DemoRecord(long id, byte[] key, byte[] value) {}
