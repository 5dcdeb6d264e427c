/**
 * Fuzzing of a node's ports and files; see {@code docs/design/verification.md}.
 *
 * <pre>
 * FuzzSearchTest ─► Jazzer ─► Search ─► Grammar ─► input ─┬─► Harness ─► FuzzTarget ─► Variables ─► FuzzedNode
 * CorpusTest ─► earlier findings ─────────────────────────┘      └─────► Laws
 * </pre>
 */
@NullMarked
package io.raftlog.fuzz;

import org.jspecify.annotations.NullMarked;
