package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

const backoffSeconds = 0.1

// visit is a person's time in one channel, across reconnects.
type visit struct {
	Channel string  `json:"channel"`
	Last    int     `json:"last"` // the sequence up to which all has arrived
	LeftAt  float64 `json:"left_at"`
}

type message struct {
	Sequence int `json:",string"`
	Kind     string
	Text     string
}

// session is one of a person's connections, with its two subscriptions.
type session struct {
	*socket
	listed       chan listEnd
	listCount    int // negative once the list is complete
	isAbandoned  atomic.Bool
	subscribing  sync.Mutex
	subscription string
	visit        *visit // of that subscription; under the person's lock
}

// person keeps one connection, and checks what arrives on it. Their actions are in actions.go.
type person struct {
	ID        string
	Token     string
	Public    []string           // the channels that they have to join
	Attention map[string]float64 // each channel's share of their visits

	company   *company
	number    int
	switching sync.Mutex

	lock     sync.Mutex // of the rest, and of their visits
	node     int
	session  *session
	online   chan struct{} // closed while the session is ready
	visit    *visit
	cursor   string // of the latest page of channels
	target   object // the latest message seen, until they react to it
	hasBadge bool   // for the message to everyone
}

func (p *person) init(c *company, number int) {
	p.company, p.number, p.node = c, number, number%len(c.Addresses)
	p.online = make(chan struct{})
}

func (p *person) locked(action func()) {
	p.lock.Lock()
	defer p.lock.Unlock()
	action()
}

// ---- the connection

func (p *person) dial() (*session, error) {
	socket, err := p.dialSocket(p.company.Addresses[p.node])
	if err != nil {
		return nil, err
	}
	s := &session{socket: socket, listed: make(chan listEnd, 1)}
	go s.read(func(notification frame) { p.take(s, notification) })
	return s, nil
}

// resume does what the web UI does on a new connection, and then lets the actions use it.
func (p *person) resume(s *session) error {
	sidebar := maps.Clone(pageCalls.Watch)
	p.locked(func() { sidebar["cursor"] = p.cursor })
	if err := s.call("WatchChannels", sidebar, nil); err != nil {
		return err
	}
	var list listEnd
	select {
	case list = <-s.listed:
		if list.Resumed == nil && list.count != len(p.Attention) {
			return fmt.Errorf("WatchChannels listed %d channels, not %d", list.count, len(p.Attention))
		}
	case <-s.closed:
		return errClosed
	case <-time.After(patience * time.Second):
		return errors.New("the list of channels did not end")
	}
	if err := p.subscribe(s); err != nil {
		return err
	}
	if err := p.loadRest(s, list); err != nil {
		return err
	}
	p.locked(func() {
		p.session = s
		close(p.online)
	})
	go func() {
		<-s.closed
		if !s.isAbandoned.Load() {
			p.company.noteRetry("a connection was lost")
		}
		p.locked(func() { p.online = make(chan struct{}) })
		lost := p.node
		p.company.spawn("offline", now(), func() error {
			return p.company.retry(func() error { return p.moveFrom(lost) })
		})
	}()
	return nil
}

func (p *person) moveFrom(lost int) error {
	count := len(p.company.Addresses)
	p.locked(func() { p.node = (lost + 1 + rand.N(count-1)) % count })
	sleep(backoffSeconds * rand.Float64())
	s, err := p.dial()
	if err != nil {
		return err
	}
	if err = p.resume(s); err != nil {
		s.abort()
		<-s.closed
	}
	return err
}

// subscribe moves the session's subscription to the current visit.
func (p *person) subscribe(s *session) error {
	s.subscribing.Lock()
	defer s.subscribing.Unlock()
	var wanted *visit
	p.locked(func() { wanted = p.visit })
	if wanted == nil || (s.subscription != "" && s.visit == wanted) {
		return nil
	}
	if s.subscription != "" {
		if err := s.call("Unsubscribe", object{"subscription": s.subscription}, nil); err != nil {
			return err
		}
	}
	params := object{"channelId": wanted.Channel, "encoding": "text", "presence": true, "userId": p.ID}
	p.locked(func() { s.visit, params["afterSequence"] = wanted, wanted.Last })
	var result struct{ Subscription string }
	err := s.call("Subscribe", params, &result)
	s.subscription = result.Subscription
	return err
}

// liveSession is nil while the person is offline.
func (p *person) liveSession() (s *session) {
	p.locked(func() { s = p.session })
	select {
	case <-s.closed:
		return nil
	default:
		return s
	}
}

func (p *person) whenOnline(action func(*session) error) error {
	return p.company.retry(func() error {
		var online chan struct{}
		p.locked(func() { online = p.online })
		select {
		case <-online:
		case <-time.After(patience * time.Second):
			return errors.New("no connection")
		}
		var s *session
		p.locked(func() { s = p.session })
		return action(s)
	})
}

func (p *person) call(method string, params object, result any) error {
	return p.whenOnline(func(s *session) error { return s.call(method, params, result) })
}

// ---- notifications

func (p *person) take(s *session, notification frame) {
	var err error
	switch notification.Method {
	case "messages":
		err = p.takeMessages(s, notification.Body)
	case "channels":
		err = p.takeChannels(s, notification.Body)
	case "ended":
		p.company.noteRetry("a subscription has ended: " + string(notification.Body))
		s.abort()
	}
	if err != nil {
		p.company.note("failures", err.Error())
	}
}

func (p *person) takeChannels(s *session, params []byte) error {
	end, err := endOf(params)
	if err != nil {
		return err
	}
	p.locked(func() { p.cursor = end.Cursor })
	if s.listCount >= 0 {
		s.listCount += bytes.Count(params, []byte(`{"channel":`))
		if end.IsComplete {
			end.count = s.listCount
			s.listed <- end
			s.listCount = -1
		}
	}
	if p.hasBadge || !bytes.Contains(params, []byte(`"`+p.company.Everyone+`"`)) {
		return nil
	}
	var page struct {
		Changes []struct {
			Unread struct {
				ChannelID string
				Unread    json.Number
			}
		}
	}
	err = json.Unmarshal(params, &page)
	for _, change := range page.Changes {
		if change.Unread.ChannelID == p.company.Everyone && change.Unread.Unread == "1" {
			p.hasBadge = true
			p.company.note("badges", now())
		}
	}
	return err
}

func (p *person) takeMessages(s *session, params []byte) error {
	var page struct {
		ChannelID string
		Messages  []message
	}
	readAt, err := now(), json.Unmarshal(params, &page)
	p.locked(func() {
		for _, each := range page.Messages {
			if page.ChannelID != s.visit.Channel || each.Sequence != s.visit.Last+1 {
				err = fmt.Errorf("%s: %d arrived after %v", page.ChannelID, each.Sequence, *s.visit)
			}
			s.visit.Last = each.Sequence
			p.company.note("deliveries", []any{page.ChannelID, each.Sequence, each.Text, readAt})
		}
	})
	p.markRead(page.ChannelID, page.Messages)
	return err
}
