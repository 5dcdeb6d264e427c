/**
 * Adapters for other libraries. Each class needs its library on the application's class path. The rest of the SDK
 * needs none of them.
 */
@NullMarked
package io.raftlog.client.integration;

import org.jspecify.annotations.NullMarked;
