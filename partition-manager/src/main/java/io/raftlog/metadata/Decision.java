package io.raftlog.metadata;

/**
 * The result of a command.
 *
 * <p>Immutable.
 *
 * @param next the metadata after the command; the same object as before if nothing changed
 */
record Decision(MetadataImage next, MetadataReply reply) {}
