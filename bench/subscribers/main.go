// The clients of the section `centrifugo`. They put one server through each step, and print what it has used.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	inFlight = 32
	missed   = 10
	patience = time.Minute
	// Until raftogram has moved the last messages from its log to its store, which is part of their cost.
	flushTime = 1200 * time.Millisecond
)

// options is the only argument, as JSON.
type options struct {
	System      string
	Address     string
	Certificate string // the server's; empty: no TLS
	TokenKey    string
	APIKey      string
	Processes   []int
	Subscribers int
}

type run struct {
	options
	system  system
	tls     *tls.Config
	http    *http.Client
	results map[string]float64
	// Each expected delivery counts once. One too many makes it panic.
	due           sync.WaitGroup
	receivedBytes atomic.Int64
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// inParallel calls `work` for each number below `count`.
func inParallel(count, workers int, work func(int)) {
	var next atomic.Int64
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for number := int(next.Add(1)) - 1; number < count; number = int(next.Add(1)) - 1 {
				work(number)
			}
		})
	}
	group.Wait()
}

// measure records the CPU time in us for each of `count` operations, with the work that the server has put off.
func (r *run) measure(name string, count int, step func()) {
	deadline := time.AfterFunc(patience, func() { log.Fatalf("%s has not ended after %v", name, patience) })
	defer deadline.Stop()
	before := settledCPU(r.Processes)
	step()
	r.results[name] = float64(settledCPU(r.Processes)-before) / float64(time.Microsecond) / float64(count)
}

// publish returns when `count` messages have reached all subscribers. Each sender waits only for the acknowledgement.
func (r *run) publish(channel string, subscribers, count, senders int) {
	r.due.Add(count * subscribers)
	inParallel(count, senders, func(int) { r.system.publish(channel) })
	r.due.Wait()
}

func (r *run) publishSingly(channel string, subscribers, count int) {
	for range count {
		r.publish(channel, subscribers, 1, 1)
	}
}

func (r *run) connectAll(all []*subscriber) {
	inParallel(len(all), inFlight, func(number int) { all[number].connect() })
}

func (r *run) createRoom(channel string, size int) []*subscriber {
	r.system.create(channel)
	all := make([]*subscriber, size)
	for number := range all {
		token := signToken(r.TokenKey, fmt.Sprintf("%s-%d", channel, number))
		all[number] = &subscriber{run: r, channel: channel, token: token}
	}
	return all
}

func (r *run) measureConnecting() []*subscriber {
	r.connectAll(r.createRoom("warm-up", r.Subscribers/4))
	all := r.createRoom("room", r.Subscribers)
	before := residentKiB(r.Processes)
	r.measure("connect", len(all), func() { r.connectAll(all) })
	r.results["memory"] = float64(residentKiB(r.Processes)-before) / float64(len(all))
	return all
}

func (r *run) measureDeliveries(all []*subscriber) {
	const singly, together = 20, 4 * inFlight
	r.measure("delivery", singly*len(all), func() { r.publishSingly("room", len(all), singly) })
	r.results["bytes"] = float64(r.receivedBytes.Load()) / float64(singly*len(all))
	r.measure("deliveries", together*len(all), func() { r.publish("room", len(all), together, inFlight) })

	for _, each := range all {
		each.disconnect()
	}
	r.publish("room", 0, missed, 1)
	r.measure("resume", len(all), func() {
		r.due.Add(missed * len(all))
		r.connectAll(all)
		r.due.Wait()
	})
}

func (r *run) measurePublishing() {
	pair := r.createRoom("pair", 2)
	r.connectAll(pair)
	singly, together := r.Subscribers/2, 2*r.Subscribers
	r.measure("publish", singly, func() {
		r.publishSingly("pair", len(pair), singly)
		time.Sleep(flushTime)
	})
	r.measure("publishes", together, func() {
		r.publish("pair", len(pair), together, inFlight)
		time.Sleep(flushTime)
	})
}

func main() {
	log.SetFlags(0)
	r := &run{results: map[string]float64{}}
	check(json.Unmarshal([]byte(os.Args[1]), &r.options))
	if r.Certificate != "" {
		// Each handshake is a full one, as there is no session cache. With one group, both servers do the same work.
		r.tls = &tls.Config{RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519}}
		r.tls.RootCAs.AppendCertsFromPEM(must(os.ReadFile(r.Certificate)))
	}
	transport := &http.Transport{TLSClientConfig: r.tls, MaxIdleConnsPerHost: inFlight}
	r.http = &http.Client{Transport: transport, Timeout: patience}
	r.system = centrifugo{r}
	if r.System == "raftogram" {
		r.system = raftogram{r, signToken(r.TokenKey, "backend")}
	}
	all := r.measureConnecting()
	if r.tls == nil {
		r.measureDeliveries(all)
		r.measurePublishing()
	}
	check(json.NewEncoder(os.Stdout).Encode(r.results))
}
