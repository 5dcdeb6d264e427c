/** The exceptions of the client. The type of an exception indicates whether the operation may have taken effect. */
@NullMarked
package io.raftlog.client.error;

import org.jspecify.annotations.NullMarked;
