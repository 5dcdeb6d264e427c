/** Tests of the checker on histories with a known verdict. */
@NullMarked
package io.raftlog.checker;

import org.jspecify.annotations.NullMarked;
