package io.raftlog.partition;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.partition.v1.StoredCheckpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The producers of a partition, in serialized form. A producer with one batch takes about 25 bytes of heap, a tenth of
 * what it takes as objects. Each entry consists of varints:
 *
 * <pre>
 *   producer id | index of the owner | length of the state | state, see {@link ProducerSequence#toBytes}
 * </pre>
 *
 * The entries are sorted by producer id, and divided into pages like the leaves of a B+ tree. Pages are copied on
 * write, so a copy of the table shares them. A checkpoint stores the entries as they are.
 *
 * <p>Not thread-safe.
 */
public final class ProducerTable implements ProducerStore {
    /** A lookup scans one page, and an update copies it. A page that exceeds this size is split. */
    private static final int MAX_PAGE_BYTES = 1024;

    /** The heap for a page's array header, key and tree node. */
    private static final int PAGE_OVERHEAD_BYTES = 84;

    /** The heap for an owner, without the characters of its name. */
    private static final long OWNER_OVERHEAD_BYTES = 72;

    private static final byte[] EMPTY = {};

    /** @param bytes the total size of the owner's entries */
    private record Owner(String name, long bytes) {
        static final Owner UNUSED = new Owner("", 0);
    }

    /** Each page by the lowest producer id that belongs into it. */
    private final NavigableMap<Long, byte[]> pages = new TreeMap<>(Map.of(Long.MIN_VALUE, EMPTY));

    private final List<Owner> owners = new ArrayList<>();
    private int size;

    ProducerTable() {}

    /** @throws IllegalArgumentException if the entries are malformed */
    static ProducerTable of(StoredCheckpoint.Producers stored) {
        var table = new ProducerTable();
        stored.getOwnersList().forEach(name -> table.owners.add(new Owner(name, 0)));
        table.load(List.of(stored.getEntries().toByteArray()), producer -> true);
        return table;
    }

    /** Returns the stored form, which shares the pages and does not depend on their boundaries. */
    StoredCheckpoint.Producers toProto() {
        return StoredCheckpoint.Producers.newBuilder()
                .addAllOwners(owners.stream().map(Owner::name).toList())
                .setEntries(ByteString.copyFrom(pages.values().stream()
                        .map(UnsafeByteOperations::unsafeWrap)
                        .toList()))
                .build();
    }

    ProducerTable copy() {
        var copy = new ProducerTable();
        copy.pages.putAll(pages);
        copy.owners.addAll(owners);
        copy.size = size;
        return copy;
    }

    int size() {
        return size;
    }

    /** The estimated heap bytes of each owner's producers. The name is empty for those without an owner. */
    Map<String, Long> heapBytes() {
        Map<String, Long> heap = new HashMap<>();
        for (Owner owner : owners) {
            if (owner.bytes() > 0) {
                long ofPages = owner.bytes() * PAGE_OVERHEAD_BYTES / (MAX_PAGE_BYTES / 2);
                long ofOwner = OWNER_OVERHEAD_BYTES + owner.name().length();
                heap.put(owner.name(), owner.bytes() + ofPages + ofOwner);
            }
        }
        return heap;
    }

    @Override
    public @Nullable ProducerSequence get(long producerId) {
        var entry = new Cursor(pages.floorEntry(producerId).getValue());
        return entry.seek(producerId) ? entry.producer() : null;
    }

    @Override
    public void put(long producerId, ProducerSequence producer) {
        Map.Entry<Long, byte[]> page = pages.floorEntry(producerId);
        byte[] before = page.getValue();
        var old = new Cursor(before);
        boolean exists = old.seek(producerId);
        int owner =
                exists && owners.get(old.owner).name().equals(producer.owner()) ? old.owner : indexOf(producer.owner());
        byte[] entry = entry(producerId, owner, producer);
        charge(owner, entry.length);
        if (exists) {
            charge(old.owner, old.start - old.end);
        } else {
            size++;
        }
        int tail = before.length - (exists ? old.end : old.start);
        byte[] after = Arrays.copyOf(before, old.start + entry.length + tail);
        System.arraycopy(entry, 0, after, old.start, entry.length);
        System.arraycopy(before, before.length - tail, after, after.length - tail, tail);
        putPage(page.getKey(), after);
    }

    private static byte[] entry(long producerId, int owner, ProducerSequence producer) {
        try {
            byte[] state = producer.toBytes();
            int length = CodedOutputStream.computeUInt64SizeNoTag(producerId)
                    + CodedOutputStream.computeUInt32SizeNoTag(owner)
                    + CodedOutputStream.computeByteArraySizeNoTag(state);
            byte[] entry = new byte[length];
            CodedOutputStream out = CodedOutputStream.newInstance(entry);
            out.writeUInt64NoTag(producerId);
            out.writeUInt32NoTag(owner);
            out.writeByteArrayNoTag(state);
            return entry;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void putPage(long key, byte[] page) {
        if (page.length <= MAX_PAGE_BYTES) {
            pages.put(key, page);
            return;
        }
        var middle = new Cursor(page);
        while (middle.start < page.length / 2) {
            middle.next();
        }
        pages.put(key, Arrays.copyOf(page, middle.start));
        pages.put(middle.id, Arrays.copyOfRange(page, middle.start, page.length));
    }

    /** Returns the index of an owner. One that has no entries yet gets the first unused index. */
    private int indexOf(String name) {
        int unused = owners.size();
        for (int i = owners.size() - 1; i >= 0; i--) {
            if (owners.get(i).bytes() == 0) {
                unused = i;
            } else if (owners.get(i).name().equals(name)) {
                return i;
            }
        }
        if (unused == owners.size()) {
            owners.add(Owner.UNUSED);
        }
        owners.set(unused, new Owner(name, 0));
        return unused;
    }

    private void charge(int index, int bytes) {
        Owner owner = owners.get(index);
        owners.set(index, new Owner(owner.name(), owner.bytes() + bytes));
    }

    boolean anyMatch(Predicate<ProducerSequence> test) {
        for (byte[] page : pages.values()) {
            for (var entry = new Cursor(page); entry.next(); ) {
                if (test.test(entry.producer())) {
                    return true;
                }
            }
        }
        return false;
    }

    /** See {@link LocalPartition#producers}. */
    List<ActiveProducer> describe(int maxOthers) {
        List<Map.Entry<Long, ProducerSequence>> found = new ArrayList<>();
        Comparator<Map.Entry<Long, ProducerSequence>> oldestFirst =
                Map.Entry.comparingByValue(Comparator.comparingLong(ProducerSequence::lastOffset));
        var others = new PriorityQueue<>(oldestFirst);
        for (byte[] page : pages.values()) {
            for (var entry = new Cursor(page); entry.next(); ) {
                ProducerSequence producer = entry.producer();
                (producer.isOpen() ? found : others).add(Map.entry(entry.id, producer));
                if (others.size() > maxOthers) {
                    others.remove();
                }
            }
        }
        found.addAll(others);
        return found.stream()
                .sorted(oldestFirst)
                .map(producer -> producer.getValue().describe(producer.getKey()))
                .toList();
    }

    void removeIf(Predicate<ProducerSequence> test) {
        load(List.copyOf(pages.values()), test.negate());
    }

    /** Replaces the table's entries with those of the sources that pass the filter. */
    private void load(List<byte[]> sources, Predicate<ProducerSequence> filter) {
        pages.clear();
        owners.replaceAll(owner -> new Owner(owner.name(), 0));
        size = 0;
        var page = new ByteArrayOutputStream();
        long key = Long.MIN_VALUE;
        for (byte[] source : sources) {
            for (var entry = new Cursor(source); entry.next(); ) {
                if (!filter.test(entry.producer())) {
                    continue;
                }
                if (page.size() >= MAX_PAGE_BYTES / 2) {
                    pages.put(key, page.toByteArray());
                    page.reset();
                    key = entry.id;
                }
                page.write(source, entry.start, entry.end - entry.start);
                charge(entry.owner, entry.end - entry.start);
                size++;
            }
        }
        pages.put(key, page.toByteArray());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerTable that && toProto().equals(that.toProto());
    }

    @Override
    public int hashCode() {
        return toProto().hashCode();
    }

    @Override
    public String toString() {
        return describe(size) + " of " + owners;
    }

    /** Iterates over entries. After the last one, {@link #start} is the end of the bytes. */
    private final class Cursor {
        private final byte[] bytes;
        private final CodedInputStream in;
        private long id = -1;
        private int owner;
        private int start;
        private int stateBytes;
        private int end;

        Cursor(byte[] bytes) {
            this.bytes = bytes;
            this.in = CodedInputStream.newInstance(bytes);
        }

        boolean next() {
            start = end;
            if (start == bytes.length) {
                return false;
            }
            long previousId = id;
            try {
                id = in.readUInt64();
                owner = in.readUInt32();
                stateBytes = in.readUInt32();
                in.skipRawBytes(stateBytes);
            } catch (IOException e) {
                throw malformed(e);
            }
            if (id <= previousId || owner < 0 || owner >= owners.size() || stateBytes > ProducerSequence.MAX_BYTES) {
                throw malformed(null);
            }
            end = in.getTotalBytesRead();
            return true;
        }

        /** Moves to the producer's entry, or to where it would be inserted. Returns whether it exists. */
        boolean seek(long producerId) {
            while (next()) {
                if (id >= producerId) {
                    return id == producerId;
                }
            }
            return false;
        }

        ProducerSequence producer() {
            try {
                return ProducerSequence.read(
                        CodedInputStream.newInstance(bytes, end - stateBytes, stateBytes),
                        owners.get(owner).name());
            } catch (IOException e) {
                throw malformed(e);
            }
        }

        private IllegalArgumentException malformed(@Nullable IOException cause) {
            return new IllegalArgumentException("the producer at position " + start + " is malformed", cause);
        }
    }
}
