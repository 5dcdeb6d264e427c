/**
 * Shows that acknowledged records survive: writes while a node is killed, then compares what is read with what was
 * acknowledged.
 *
 * <pre>
 * RecordSource ──► producer ──► cluster ──► consumer
 *                     └────► DemoHistory ◄─────┘  ──► checker
 * </pre>
 */
@NullMarked
package io.raftlog.demo;

import org.jspecify.annotations.NullMarked;
