/**
 * The console's HTTP server: routes, the checks that every request passes, logins, and what pages share.
 */
@NullMarked
package io.raftlog.tools.console.web;

import org.jspecify.annotations.NullMarked;
