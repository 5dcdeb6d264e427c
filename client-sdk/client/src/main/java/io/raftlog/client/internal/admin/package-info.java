/** Implements the admin API: sends its requests and translates the responses. Not for applications. */
@NullMarked
package io.raftlog.client.internal.admin;

import org.jspecify.annotations.NullMarked;
