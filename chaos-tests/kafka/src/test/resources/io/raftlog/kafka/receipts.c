/*
 * Writes one receipt for each payment, as the Java example of docs/how-to/kafka-clients.md, and exits after the given number of payments.
 * Some transactions are aborted, and retried.
 */
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>

enum { TIMEOUT_MS = 60000, MAX_PER_TRANSACTION = 10, ABORTED_EVERY = 4 };

static void set(rd_kafka_conf_t *conf, const char *name, const char *value) {
    char error[512];
    if (rd_kafka_conf_set(conf, name, value, error, sizeof error)) {
        fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

static rd_kafka_t *client(rd_kafka_type_t type, rd_kafka_conf_t *conf) {
    char error[512];
    rd_kafka_t *created = rd_kafka_new(type, conf, error, sizeof error);
    if (!created) {
        fprintf(stderr, "%s\n", error);
        exit(1);
    }
    return created;
}

/* Returns 0 if the transaction has to be aborted. Ends the program after other errors. */
static int worked(const char *what, rd_kafka_error_t *error) {
    if (!error) return 1;
    fprintf(stderr, "%s: %s: %s\n", what, rd_kafka_error_name(error), rd_kafka_error_string(error));
    if (!rd_kafka_error_txn_requires_abort(error)) exit(1);
    rd_kafka_error_destroy(error);
    return 0;
}

/* Rewinds the consumer to its last committed offsets. */
static void rewind_to_committed(rd_kafka_t *consumer, rd_kafka_topic_partition_list_t *read) {
    rd_kafka_resp_err_t error = rd_kafka_committed(consumer, read, TIMEOUT_MS);
    if (error) {
        fprintf(stderr, "committed: %s\n", rd_kafka_err2name(error));
        exit(1);
    }
    for (int i = 0; i < read->cnt; i++) {
        if (read->elems[i].offset < 0) read->elems[i].offset = RD_KAFKA_OFFSET_BEGINNING;
    }
    worked("seek", rd_kafka_seek_partitions(consumer, read, TIMEOUT_MS));
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    rd_kafka_conf_t *reading = rd_kafka_conf_new(), *writing = rd_kafka_conf_new();
    set(reading, "bootstrap.servers", arguments[1]);
    set(reading, "group.id", "receipts");
    set(reading, "auto.offset.reset", "earliest");
    set(reading, "enable.auto.commit", "false");
    set(writing, "bootstrap.servers", arguments[1]);
    set(writing, "transactional.id", "receipts");
    rd_kafka_t *consumer = client(RD_KAFKA_CONSUMER, reading), *producer = client(RD_KAFKA_PRODUCER, writing);
    rd_kafka_poll_set_consumer(consumer);
    worked("init", rd_kafka_init_transactions(producer, TIMEOUT_MS));
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, "payments", RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(consumer, topics);

    int payments = atoi(arguments[2]);
    for (int paid = 0, transaction = 1; paid < payments; transaction++) {
        /* Get the group metadata before the poll, so that the offsets are rejected if the poll rebalances. */
        rd_kafka_consumer_group_metadata_t *member = rd_kafka_consumer_group_metadata(consumer);
        rd_kafka_topic_partition_list_t *next = rd_kafka_topic_partition_list_new(1);
        int read = 0, sent = 1;
        worked("begin", rd_kafka_begin_transaction(producer));
        while (read < MAX_PER_TRANSACTION && paid + read < payments) {
            rd_kafka_message_t *payment = rd_kafka_consumer_poll(consumer, read ? 0 : 1000);
            if (!payment && read) break;
            if (payment && !payment->err) {
                const char *topic = rd_kafka_topic_name(payment->rkt);
                sent &= !rd_kafka_producev(
                        producer, RD_KAFKA_V_TOPIC("receipts"), RD_KAFKA_V_KEY(payment->key, payment->key_len),
                        RD_KAFKA_V_VALUE(payment->payload, payment->len), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
                        RD_KAFKA_V_END);
                if (!rd_kafka_topic_partition_list_find(next, topic, payment->partition)) {
                    rd_kafka_topic_partition_list_add(next, topic, payment->partition);
                }
                rd_kafka_topic_partition_list_set_offset(next, topic, payment->partition, payment->offset + 1);
                read++;
            }
            if (payment) rd_kafka_message_destroy(payment);
        }
        sent &= worked("offsets", rd_kafka_send_offsets_to_transaction(producer, next, member, TIMEOUT_MS));
        if (sent && transaction % ABORTED_EVERY && worked("commit", rd_kafka_commit_transaction(producer, TIMEOUT_MS))) {
            paid += read;
        } else {
            worked("abort", rd_kafka_abort_transaction(producer, TIMEOUT_MS));
            rewind_to_committed(consumer, next);
        }
        rd_kafka_topic_partition_list_destroy(next);
        rd_kafka_consumer_group_metadata_destroy(member);
    }
    rd_kafka_consumer_close(consumer);
    rd_kafka_destroy(consumer);
    rd_kafka_destroy(producer);
    return 0;
}
