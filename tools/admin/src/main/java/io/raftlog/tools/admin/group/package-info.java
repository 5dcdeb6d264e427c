/** Views of consumer groups and of offset resets. */
@NullMarked
package io.raftlog.tools.admin.group;

import org.jspecify.annotations.NullMarked;
