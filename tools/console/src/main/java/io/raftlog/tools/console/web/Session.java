package io.raftlog.tools.console.web;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.console.watch.ClusterWatch;

/**
 * A user's connection to the cluster. Users share no responses.
 *
 * <p>Thread-safe.
 *
 * @param user empty without a login
 */
record Session(String user, RaftlogClient client, ClusterWatch watch) {}
