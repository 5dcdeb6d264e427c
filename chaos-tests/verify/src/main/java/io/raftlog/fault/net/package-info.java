/** Network namespaces for nodes, built with Linux tools that need root. */
@NullMarked
package io.raftlog.fault.net;

import org.jspecify.annotations.NullMarked;
