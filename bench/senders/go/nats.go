// The build tag keeps go vet, and so CI, from fetching nats.go.

//go:build nats

package main

import (
	"strconv"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nuid"
)

func init() {
	systems["nats"] = connectNATS
}

func connectNATS(o options) (send, error) {
	connection, err := nats.Connect(o.Addresses[0])
	if err != nil {
		return nil, err
	}
	stream, err := jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(2*o.InFlight))
	if err != nil {
		return nil, err
	}
	prefix, count := nuid.Next(), 0
	return func(payload []byte) (func() (uint64, error), error) {
		count++
		future, err := stream.PublishAsync(o.Channel, payload, jetstream.WithMsgID(prefix+strconv.Itoa(count)))
		return func() (uint64, error) {
			select {
			case ack := <-future.Ok():
				return ack.Sequence, nil
			case err := <-future.Err():
				return 0, err
			}
		}, err
	}, nil
}
