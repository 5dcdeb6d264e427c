/**
 * Shows Avro and Protobuf as JSON, by the schemas of a registry with Confluent's API. Start with
 * {@link io.raftlog.tools.admin.schema.RecordDecoder}.
 */
@NullMarked
package io.raftlog.tools.admin.schema;

import org.jspecify.annotations.NullMarked;
