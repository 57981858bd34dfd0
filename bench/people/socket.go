package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

type object = map[string]any

type frame struct {
	ID     int
	Method string
	Body   []byte // the params or the result
	Error  *struct{ Message string }
}

// socket is JSON-RPC over a WebSocket.
type socket struct {
	connection *websocket.Conn
	closed     chan struct{}
	lock       sync.Mutex
	lastID     int
	replies    map[int]chan frame
}

// One process stands for thousands of devices. If all its handshakes were ready to run, everybody else in it would wait
// behind them for seconds.
var dialing = make(chan struct{}, 32)

var errClosed = errors.New("the connection was closed")

func (p *person) dialSocket(address string) (*socket, error) {
	// Each person has an address of their own, as the node's limits expect.
	source := &net.TCPAddr{IP: net.IPv4(127, 1, byte(p.number/250), byte(p.number%250+1))}
	dialer := websocket.Dialer{
		NetDial:          (&net.Dialer{LocalAddr: source, KeepAlive: -1}).Dial,
		TLSClientConfig:  p.company.tls,
		HandshakeTimeout: patience * time.Second,
		ReadBufferSize:   1024,
		WriteBufferSize:  1024,
	}
	dialing <- struct{}{}
	defer func() { <-dialing }()
	connection, _, err := dialer.Dial("wss://"+address+"/ws", http.Header{"Authorization": {"Bearer " + p.Token}})
	if err != nil {
		return nil, err
	}
	return &socket{connection: connection, closed: make(chan struct{}), replies: map[int]chan frame{}}, nil
}

// The beginning of a result or a notification, as the node writes it.
var envelope = regexp.MustCompile(`^{"jsonrpc":"2.0",(?:"id":(\d+),"result"|"method":"(\w+)","params"):`)

// parseFrame leaves the contents unread, since most are never looked at.
func parseFrame(data []byte) (message frame, err error) {
	match := envelope.FindSubmatch(data[:min(len(data), 64)])
	if match == nil {
		err = json.Unmarshal(data, &message)
		return message, err
	}
	message.ID, _ = strconv.Atoi(string(match[1]))
	message.Method, message.Body = string(match[2]), data[len(match[0]):len(data)-1]
	return message, nil
}

// read returns when the connection has ended.
func (s *socket) read(notified func(frame)) {
	defer close(s.closed)
	defer s.abort()
	for {
		_, data, err := s.connection.ReadMessage()
		if err != nil {
			return
		}
		message, err := parseFrame(data)
		if err != nil {
			log.Fatalf("%v: %s", err, data)
		}
		if message.Method != "" {
			notified(message)
			continue
		}
		s.lock.Lock()
		if reply, isAwaited := s.replies[message.ID]; isAwaited {
			reply <- message
			delete(s.replies, message.ID)
		}
		s.lock.Unlock()
	}
}

// abort closes without a word, as a lost network does.
func (s *socket) abort() {
	s.connection.NetConn().(interface{ NetConn() net.Conn }).NetConn().Close()
}

// call decodes the result into `result`, unless that is nil.
func (s *socket) call(method string, params object, result any) error {
	reply := make(chan frame, 1)
	s.lock.Lock()
	s.lastID++
	s.replies[s.lastID] = reply
	err := s.connection.WriteJSON(object{"jsonrpc": "2.0", "id": s.lastID, "method": method, "params": params})
	s.lock.Unlock()
	if err != nil {
		return errClosed
	}
	select {
	case message := <-reply:
		if message.Error != nil {
			return fmt.Errorf("%s: %s", method, message.Error.Message)
		}
		if result == nil {
			return nil
		}
		return json.Unmarshal(message.Body, result)
	case <-s.closed:
		return errClosed
	case <-time.After(patience * time.Second):
		return fmt.Errorf("%s: no response", method)
	}
}
