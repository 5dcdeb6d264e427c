/** The commands that explain configuration, error codes and the version. */
@NullMarked
package io.raftlog.tools.cli.reference;

import org.jspecify.annotations.NullMarked;
