package io.raftlog.client.admin;

import io.raftlog.model.SecurityMode;

/**
 * How a node sees a client.
 *
 * <p>Immutable.
 *
 * @param principal such as {@code User:alice}, or {@code User:ANONYMOUS} without a login
 * @param superuser whether the client has every permission, whatever the ACLs say
 * @param address the client's IP address, which ACLs compare with their host
 * @param listener the name of the listener that the client is connected to
 */
public record Identity(
        String principal, boolean superuser, boolean encrypted, String address, String listener, SecurityMode mode) {}
