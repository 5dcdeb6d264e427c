/** Tests of reading, writing and recording histories. */
@NullMarked
package io.raftlog.history;

import org.jspecify.annotations.NullMarked;
