/**
 * Fuzzing of a node's ports and files; see {@code docs/design/verification.md}.
 *
 * <pre>
 * CorpusTest ───────────────────────────► Harness ─► FuzzTarget ─► FuzzedNode
 * FuzzSearchTest ─► Jazzer ─► JazzerEntry ─┘   └───► Laws
 * </pre>
 */
@NullMarked
package io.raftlog.fuzz;

import org.jspecify.annotations.NullMarked;
