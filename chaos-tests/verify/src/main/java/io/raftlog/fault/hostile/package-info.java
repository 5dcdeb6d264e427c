/**
 * Hostile callers that try to crash a node, or to keep it from serving others.
 *
 * <pre>
 * Victim ──► Attack ──► Attacker     the inputs; the connections that send them
 *       └──► Bystander               the client that must be served meanwhile
 * </pre>
 *
 * <p>Both connect with a {@code Transport}: plain, or with TLS and a certificate.
 */
@NullMarked
package io.raftlog.fault.hostile;

import org.jspecify.annotations.NullMarked;
