/** One class of raftlog, which extends a class of Ratis whose constructor is package-private. It replaces no class of Ratis. */
@NullMarked
package org.apache.ratis.server.storage;

import org.jspecify.annotations.NullMarked;
