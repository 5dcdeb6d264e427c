/** Views of topics. */
@NullMarked
package io.raftlog.tools.admin.topic;

import org.jspecify.annotations.NullMarked;
