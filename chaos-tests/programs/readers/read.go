// Follows partition 0 of a topic from its beginning, and prints "record OFFSET VALUE" for each record: read SERVERS TOPIC
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/Shopify/sarama"
)

func main() {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Version = sarama.V2_2_0_0
	consumer, err := sarama.NewConsumer(strings.Split(os.Args[1], ","), config)
	if err != nil {
		log.Fatal(err)
	}
	partition, err := consumer.ConsumePartition(os.Args[2], 0, sarama.OffsetOldest)
	if err != nil {
		log.Fatal(err)
	}
	for message := range partition.Messages() {
		fmt.Printf("record %d %s\n", message.Offset, message.Value)
	}
}
