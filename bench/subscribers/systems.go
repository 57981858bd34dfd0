package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
)

var payload = strings.Repeat("0123456789", 10)

// system is what differs between the servers.
type system interface {
	create(channel string)
	publish(channel string)
	// subscribe returns the path of the WebSocket, and the frames that log in and subscribe.
	subscribe(s *subscriber) (path string, requests []string)
}

func (r *run) url(scheme, path string) string {
	if r.tls != nil {
		scheme += "s"
	}
	return scheme + "://" + r.Address + path
}

func (r *run) post(path, authorization, body string) {
	request := must(http.NewRequest(http.MethodPost, r.url("http", path), strings.NewReader(body)))
	request.Header = http.Header{"Authorization": {authorization}, "Content-Type": {"application/json"}}
	response := must(r.http.Do(request))
	defer response.Body.Close()
	text := must(io.ReadAll(response.Body))
	if response.StatusCode != http.StatusOK || bytes.Contains(text, []byte(`"error"`)) {
		log.Fatalf("%s: %s %s", path, response.Status, text)
	}
}

type raftogram struct {
	*run
	token string
}

func (r raftogram) create(channel string) {
	r.post("/raftogram.v1.Messenger/CreateChannel", "Bearer "+r.token, fmt.Sprintf(`{"channelId":%q}`, channel))
}

func (r raftogram) publish(channel string) {
	body := fmt.Sprintf(`{"channelId":%q,"text":%q}`, channel, payload)
	r.post("/raftogram.v1.Messenger/SendMessage", "Bearer "+r.token, body)
}

func (raftogram) subscribe(s *subscriber) (string, []string) {
	return "/ws", []string{
		fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":"Authenticate","params":{"token":%q}}`, s.token),
		fmt.Sprintf(`{"jsonrpc":"2.0","id":2,"method":"Subscribe","params":{"channelId":%q,"afterSequence":"%d",`+
			`"clusterId":%q,"encoding":"text","sparse":true}}`, s.channel, s.received, s.epoch),
	}
}

type centrifugo struct{ *run }

func (centrifugo) create(string) {} // its channels exist when they are used

func (c centrifugo) publish(channel string) {
	c.post("/api/publish", "apikey "+c.APIKey, fmt.Sprintf(`{"channel":%q,"data":%q}`, channel, payload))
}

func (centrifugo) subscribe(s *subscriber) (string, []string) {
	return "/connection/websocket", []string{
		fmt.Sprintf(`{"id":1,"connect":{"token":%q}}`+"\n"+
			`{"id":2,"subscribe":{"channel":%q,"recover":%t,"offset":%d,"epoch":%q}}`,
			s.token, s.channel, s.epoch != "", s.received, s.epoch),
	}
}
