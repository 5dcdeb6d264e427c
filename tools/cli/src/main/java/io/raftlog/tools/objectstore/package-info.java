/** Reads and writes the objects of a bucket with the S3 API. Only this package uses AWS's SDK. */
@NullMarked
package io.raftlog.tools.objectstore;

import org.jspecify.annotations.NullMarked;
