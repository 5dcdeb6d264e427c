package org.apache.kafka.common.utils.internals;

import java.util.AbstractCollection;
import java.util.AbstractList;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A list of elements with distinct keys. It shadows the class of the same name in kafka-clients, because it comes first
 * on a node's class path.
 *
 * <p>Every keyed list of Kafka's requests and responses is such a collection. Kafka's implementation takes cubic time
 * to grow if keys collide, so a request of 48 kB would occupy a thread for minutes. The lists are built inside the
 * generated parsers and the coordinator library, where raftlog cannot check them. This implementation is an array list,
 * and hashes its keys only if it is searched. A search is linear in the number of keys with the same hash code.
 *
 * <p>Not thread-safe, but an unchanging collection may be read by many threads.
 */
@SuppressWarnings("UndefinedEquals") // Kafka's messages compare these collections as lists.
@RaftlogReplacement
public class ImplicitLinkedHashCollection<E extends ImplicitLinkedHashCollection.Element>
        extends AbstractCollection<E> {
    /** The value of an element's {@code prev} and {@code next} while it is in no collection. */
    public static final int INVALID_INDEX = -2;

    private static final int LINKED = 0;

    /** Up to this many elements, a search scans the list instead of using a hash index. */
    private static final int MAX_SCAN = 8;

    /**
     * An element, hashed by its key. Unlike in Kafka's class, {@code prev} and {@code next} form no linked list. They
     * only show whether the element is in a collection.
     */
    public interface Element {
        int prev();

        void setPrev(int link);

        int next();

        void setNext(int link);

        default boolean elementKeysAreEqual(Object other) {
            return equals(other);
        }
    }

    private final List<E> values;

    /** The elements by hash code; null until a search needs it. */
    private volatile @Nullable Map<Integer, List<E>> index;

    public ImplicitLinkedHashCollection() {
        this(0);
    }

    public ImplicitLinkedHashCollection(int expectedSize) {
        values = new ArrayList<>(expectedSize);
    }

    public ImplicitLinkedHashCollection(Iterator<E> elements) {
        this();
        elements.forEachRemaining(this::mustAdd);
    }

    /** Whether the element's key allows it to be added. By default, the key must not be in this collection yet. */
    boolean admits(E element) {
        return !contains(element);
    }

    /** Returns false if the element is null, is in a collection already, or repeats a key that must be distinct. */
    @Override
    public final boolean add(@Nullable E element) {
        if (element == null || element.prev() != INVALID_INDEX || !admits(element)) {
            return false;
        }
        link(element, LINKED);
        values.add(element);
        Map<Integer, List<E>> built = index;
        if (built != null) {
            addTo(built, element);
        }
        return true;
    }

    public final void mustAdd(E element) {
        if (!add(element)) {
            throw new IllegalArgumentException("the collection does not take " + element);
        }
    }

    /** Returns the first element that has the same key as the argument, or null. */
    public final @Nullable E find(@Nullable E key) {
        return withKey(key).findFirst().orElse(null);
    }

    @Override
    public final boolean contains(@Nullable Object key) {
        return withKey(key).findAny().isPresent();
    }

    /**
     * Removes the argument itself if it is in this collection, and otherwise the first element that has the same key.
     */
    @Override
    @SuppressWarnings("ReferenceEquality") // The same element is preferred to one with an equal key.
    public final boolean remove(@Nullable Object key) {
        int position = -1;
        for (int i = values.size() - 1; key != null && i >= 0; i--) {
            if (values.get(i) == key) {
                position = i;
                break;
            }
            position = values.get(i).elementKeysAreEqual(key) ? i : position;
        }
        if (position >= 0) {
            valuesList().remove(position);
        }
        return position >= 0;
    }

    /** Takes linear time, whereas removing the elements through an iterator would take quadratic time. */
    @Override
    public final boolean removeIf(Predicate<? super E> filter) {
        index = null;
        return values.removeIf(element -> {
            boolean removed = filter.test(element);
            link(element, removed ? INVALID_INDEX : LINKED);
            return removed;
        });
    }

    public final void moveToEnd(E element) {
        if (element.prev() == INVALID_INDEX || !remove(element)) {
            throw new IllegalArgumentException("the collection does not have " + element);
        }
        mustAdd(element);
    }

    public void sort(Comparator<E> order) {
        values.sort(order);
        index = null;
    }

    @Override
    public final void clear() {
        values.clear();
        index = null;
    }

    public final void clear(int expectedSize) {
        clear();
    }

    @Override
    public final int size() {
        return values.size();
    }

    @Override
    public final Iterator<E> iterator() {
        return valuesList().iterator();
    }

    /** A view that supports removal. Its iterators also see elements that are added during the iteration. */
    public List<E> valuesList() {
        return new AbstractList<>() {
            @Override
            public E get(int position) {
                return values.get(position);
            }

            @Override
            public E remove(int position) {
                index = null;
                link(values.get(position), INVALID_INDEX);
                return values.remove(position);
            }

            @Override
            public int size() {
                return values.size();
            }
        };
    }

    /** A view that supports addition and removal, and finds elements by key. */
    public Set<E> valuesSet() {
        return new AbstractSet<>() {
            @Override
            public boolean add(E element) {
                return ImplicitLinkedHashCollection.this.add(element);
            }

            @Override
            public boolean contains(Object key) {
                return ImplicitLinkedHashCollection.this.contains(key);
            }

            @Override
            public boolean remove(Object key) {
                return ImplicitLinkedHashCollection.this.remove(key);
            }

            @Override
            public Iterator<E> iterator() {
                return valuesList().iterator();
            }

            @Override
            public int size() {
                return values.size();
            }
        };
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ImplicitLinkedHashCollection<?> collection && values.equals(collection.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    final Stream<E> withKey(@Nullable Object key) {
        if (key == null) {
            return Stream.empty();
        }
        List<E> candidates = values.size() <= MAX_SCAN ? values : index().getOrDefault(key.hashCode(), List.of());
        return candidates.stream().filter(element -> element.elementKeysAreEqual(key));
    }

    private Map<Integer, List<E>> index() {
        Map<Integer, List<E>> built = index;
        if (built == null) {
            built = new HashMap<>();
            for (E element : values) {
                addTo(built, element);
            }
            index = built;
        }
        return built;
    }

    private static <E> void addTo(Map<Integer, List<E>> index, E element) {
        index.computeIfAbsent(element.hashCode(), hash -> new ArrayList<>(1)).add(element);
    }

    private static void link(Element element, int link) {
        element.setPrev(link);
        element.setNext(link);
    }
}
