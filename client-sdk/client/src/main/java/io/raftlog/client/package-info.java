/**
 * The client for applications: producers, consumers and admin. The API is this package, {@code admin}, {@code error}
 * and {@code integration}, with the values that their signatures name. It does not depend on the transport. Everything
 * below {@code internal} may change in any release.
 */
@NullMarked
package io.raftlog.client;

import org.jspecify.annotations.NullMarked;
