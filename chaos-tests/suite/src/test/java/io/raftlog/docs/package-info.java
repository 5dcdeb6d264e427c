/** Checks the documentation against the code. */
@NullMarked
package io.raftlog.docs;

import org.jspecify.annotations.NullMarked;
