/** What the commands and the console share. It uses neither picocli nor HTTP. */
@NullMarked
package io.raftlog.tools.admin;

import org.jspecify.annotations.NullMarked;
