package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"log"
	"os"
	"regexp"
	"time"

	"github.com/gorilla/websocket"
)

// Both systems get the same requests at the same time: a login with id 1, and a subscription with id 2.
var (
	subscribed = regexp.MustCompile(`"id":2,"(result|subscribe)"`)
	epoch      = regexp.MustCompile(`"(?:clusterId|epoch)":"([^"]+)"`)
)

type subscriber struct {
	run        *run
	channel    string
	token      string
	epoch      string // of the channel's history; empty before the first connection
	received   int    // messages, and so its position in the channel
	connection *websocket.Conn
	ended      chan struct{}
}

// signToken returns an ES256 JWT.
func signToken(keyFile, user string) string {
	block, _ := pem.Decode(must(os.ReadFile(keyFile)))
	key := must(x509.ParsePKCS8PrivateKey(block.Bytes)).(*ecdsa.PrivateKey)
	encode := base64.RawURLEncoding.EncodeToString
	claims := fmt.Appendf(nil, `{"sub":%q,"aud":"raftogram","exp":%d}`, user, time.Now().Add(time.Hour).Unix())
	signed := encode([]byte(`{"alg":"ES256","kid":"bench","typ":"JWT"}`)) + "." + encode(claims)
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	check(err)
	return signed + "." + encode(append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...))
}

// connect returns when the subscription is open. It continues after the last message that it has received.
func (s *subscriber) connect() {
	path, requests := s.run.system.subscribe(s)
	dialer := websocket.Dialer{TLSClientConfig: s.run.tls, HandshakeTimeout: patience}
	connection, _, err := dialer.Dial(s.run.url("ws", path), nil)
	check(err)
	s.connection, s.ended = connection, make(chan struct{})
	for _, request := range requests {
		check(connection.WriteMessage(websocket.TextMessage, []byte(request)))
	}
	for isOpen := false; !isOpen; {
		_, frame, err := connection.ReadMessage()
		check(err)
		if isOpen = subscribed.Match(frame); isOpen {
			s.epoch = string(epoch.FindSubmatch(frame)[1])
		}
		s.take(frame)
	}
	go s.read()
}

func (s *subscriber) read() {
	defer close(s.ended)
	for {
		_, frame, err := s.connection.ReadMessage()
		if err != nil {
			return
		}
		s.take(frame)
	}
}

// take searches a frame instead of parsing it, since the clients share their cores with the server.
func (s *subscriber) take(frame []byte) {
	if count := bytes.Count(frame, []byte(payload)); count > 0 {
		s.received += count
		s.run.receivedBytes.Add(int64(len(frame)))
		s.run.due.Add(-count)
	} else if bytes.Contains(frame, []byte(`"code":`)) {
		log.Fatalf("a subscriber got %s", frame)
	} else if string(frame) == "{}" { // Centrifugo's ping
		check(s.connection.WriteMessage(websocket.TextMessage, frame))
	}
}

func (s *subscriber) disconnect() {
	check(s.connection.Close())
	<-s.ended
}
