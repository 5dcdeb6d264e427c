/** Object storage, for backups and tiered topics: a bucket with the S3 API, or a directory. */
@NullMarked
package io.raftlog.objectstore;

import org.jspecify.annotations.NullMarked;
