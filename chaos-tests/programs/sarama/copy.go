// Copies the topic "input" to "output" at least once, as a member of a group. Partition 0 is written uncompressed,
// 1 with gzip and 2 with snappy. The argument is the list of brokers.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/Shopify/sarama"
)

var codecs = []sarama.CompressionCodec{sarama.CompressionNone, sarama.CompressionGZIP, sarama.CompressionSnappy}

// copier is the consumer group handler. It holds one producer per partition.
type copier []sarama.SyncProducer

func (copier) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (copier) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// ConsumeClaim sends all available messages in one call, so that batches have several records.
func (producers copier) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	var copies []*sarama.ProducerMessage
	for message := range claim.Messages() {
		copies = append(copies, &sarama.ProducerMessage{
			Topic:     "output",
			Partition: message.Partition,
			Key:       sarama.ByteEncoder(message.Key),
			Value:     sarama.ByteEncoder(message.Value),
		})
		if len(claim.Messages()) > 0 {
			continue
		}
		if err := producers[message.Partition].SendMessages(copies); err != nil {
			return err
		}
		session.MarkMessage(message, "")
		copies = nil
	}
	return nil
}

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	// Kafka 4 no longer serves the request versions that Sarama picks by default. Setting a retention selects OffsetCommit v2.
	config.Version = sarama.V2_2_0_0
	config.Consumer.Offsets.Retention = 24 * time.Hour
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Net.MaxOpenRequests = 1
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Retry.Max = 100
	config.Producer.Return.Successes = true
	return config
}

func main() {
	sarama.Logger = log.Default()
	brokers := strings.Split(os.Args[1], ",")
	var producers copier
	for _, codec := range codecs {
		config := newConfig()
		config.Producer.Compression = codec
		producer, err := sarama.NewSyncProducer(brokers, config)
		if err != nil {
			log.Fatal(err)
		}
		producers = append(producers, producer)
	}
	group, err := sarama.NewConsumerGroup(brokers, "sarama", newConfig())
	if err != nil {
		log.Fatal(err)
	}
	for {
		if err := group.Consume(context.Background(), []string{"input"}, producers); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}
