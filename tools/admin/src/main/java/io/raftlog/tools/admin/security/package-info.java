/** The words and views for ACLs, and generated passwords. */
@NullMarked
package io.raftlog.tools.admin.security;

import org.jspecify.annotations.NullMarked;
