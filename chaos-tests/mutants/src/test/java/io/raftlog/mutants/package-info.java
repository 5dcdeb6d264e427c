/**
 * Mutants: bugs that are injected into raftlog's classes as they are loaded. Each must be detected by specific tests.
 *
 * <pre>
 *   Mutant ─► Change (in this method, this call becomes that one) ─► the bug's code, in the package of the changed class
 *      │
 *      └────► Detector: module, test, timeout, expected failure
 *
 *   MutantsTest ─► Fork ─► java -javaagent:… (MutationAgent) SingleTestRunner ─► result
 * </pre>
 */
@NullMarked
package io.raftlog.mutants;

import org.jspecify.annotations.NullMarked;
