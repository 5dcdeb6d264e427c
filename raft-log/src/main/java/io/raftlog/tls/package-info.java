/**
 * Keys and certificates: PEM files, the cluster's certificate authority, and the identity that a certificate proves.
 * See docs/design/security.md.
 */
@NullMarked
package io.raftlog.tls;

import org.jspecify.annotations.NullMarked;
