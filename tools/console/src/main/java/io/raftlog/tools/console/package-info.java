/**
 * The web console. It is a client of the public SDK, so it can do nothing that its user may not. Each section of the navigation has a package, and its templates are in {@code src/main/jte}.
 */
@NullMarked
package io.raftlog.tools.console;

import org.jspecify.annotations.NullMarked;
