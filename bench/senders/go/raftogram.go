package main

import (
	"context"
	"strings"

	raftogram "example.com/raftogram/clients/go"
)

func connectRaftogram(o options) (send, error) {
	client, err := raftogram.New(strings.Join(o.Addresses, ","))
	return func(payload []byte) (func() (uint64, error), error) {
		return client.SendAsync(context.Background(), raftogram.Outgoing{Channel: o.Channel, Payload: payload}).Wait, nil
	}, err
}
