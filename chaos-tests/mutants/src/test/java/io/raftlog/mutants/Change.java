package io.raftlog.mutants;

import org.jspecify.annotations.Nullable;

/**
 * A mutation of one method of the production code.
 *
 * <p>Immutable. Classes are named by strings, because most are not accessible from here, and none may be loaded before
 * it is transformed.
 *
 * @param type the name of the class to change, as returned by {@link Class#getName}
 * @param method the name of the method to change, which covers all overloads and the lambdas in them
 * @param kind whether a call, a field read or the whole body is replaced
 * @param owner the class whose method is called or whose field is read; empty for the whole method
 * @param member the name of the called method or the field; empty for the whole method
 * @param replacement the static method to call instead, as {@code Class#method}. If null, the code is removed and
 *     evaluates to zero or null
 */
record Change(
        String type,
        String method,
        Kind kind,
        String owner,
        String member,
        @Nullable String replacement) {
    enum Kind {
        CALL,
        FIELD,
        WHOLE
    }

    /** Starts building a change to the given method. */
    static Place in(String type, String method) {
        return new Place(type, method);
    }

    boolean appliesTo(String methodName) {
        return methodName.equals(method) || methodName.startsWith("lambda$" + method + "$");
    }

    @Override
    public String toString() {
        return type + "." + method + ": " + (kind == Kind.WHOLE ? "whole body" : owner + "." + member) + " -> "
                + (replacement == null ? "nothing" : replacement);
    }

    /** The method to change. */
    record Place(String type, String method) {
        /** Selects every call of this method. */
        Place.Target calls(String owner, String called) {
            return new Target(this, Kind.CALL, owner, called);
        }

        /** Selects every read of this field. */
        Place.Target reads(String owner, String field) {
            return new Target(this, Kind.FIELD, owner, field);
        }

        /** Selects the whole body of the method. */
        Place.Target whole() {
            return new Target(this, Kind.WHOLE, "", "");
        }

        record Target(Place place, Kind kind, String owner, String member) {
            /**
             * @param replacement a static method, as {@code Class#method}; it takes the receiver and the arguments, and
             *     optionally the calling object
             */
            Change becomes(String replacement) {
                return new Change(place.type(), place.method(), kind, owner, member, replacement);
            }

            Change isLeftOut() {
                return new Change(place.type(), place.method(), kind, owner, member, null);
            }
        }
    }
}
