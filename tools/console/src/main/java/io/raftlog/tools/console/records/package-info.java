/** The pages and the HTTP API that search, show and write records. */
@NullMarked
package io.raftlog.tools.console.records;

import org.jspecify.annotations.NullMarked;
