/** Disks that lose power, fill up and fail, built with Linux tools that need root. */
@NullMarked
package io.raftlog.fault.disk;

import org.jspecify.annotations.NullMarked;
