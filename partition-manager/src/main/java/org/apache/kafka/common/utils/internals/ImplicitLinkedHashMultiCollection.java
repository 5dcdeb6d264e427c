package org.apache.kafka.common.utils.internals;

import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An {@link ImplicitLinkedHashCollection} whose keys may repeat. Like its superclass, it replaces a Kafka class that
 * takes cubic time if keys collide.
 */
@RaftlogReplacement
public class ImplicitLinkedHashMultiCollection<E extends ImplicitLinkedHashCollection.Element>
        extends ImplicitLinkedHashCollection<E> {
    public ImplicitLinkedHashMultiCollection() {}

    public ImplicitLinkedHashMultiCollection(int expectedSize) {
        super(expectedSize);
    }

    public ImplicitLinkedHashMultiCollection(Iterator<E> elements) {
        super(elements);
    }

    @Override
    final boolean admits(E element) {
        return true;
    }

    /** Returns all elements that have the same key as the argument, in the collection's order. */
    public final List<E> findAll(@Nullable E key) {
        return withKey(key).collect(Collectors.toList());
    }
}
