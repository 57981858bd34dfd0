package main

import (
	"bytes"
	secure "crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
)

// The actions of the plan's events. Each gets the time at which it was due.
var actions = map[string]func(*person, float64) error{
	"send":      func(p *person, due float64) error { return p.send(due, nil) },
	"announce":  func(p *person, due float64) error { return p.send(due, object{"channelId": p.company.Everyone}) },
	"react":     (*person).react,
	"photo":     (*person).sendPhoto,
	"switch":    (*person).switchChannel,
	"search":    (*person).search,
	"poll":      (*person).poll,
	"reconnect": (*person).reconnect,
}

func (p *person) chooseChannel() (channel string) {
	left := rand.Float64()
	for each, share := range p.Attention {
		if share > 0 && left >= 0 {
			channel, left = each, left-share
		}
	}
	return channel
}

func (p *person) settleIn() (err error) {
	if p.session, err = p.dial(); err != nil {
		return err
	}
	for _, channel := range p.Public {
		if err = p.session.call("JoinChannel", object{"channelId": channel}, nil); err != nil {
			return err
		}
	}
	messages := make([]object, p.company.Stored)
	for i := range messages {
		messages[i] = object{"channelId": p.chooseChannel(), "text": pick(p.company.Texts)}
	}
	return p.session.call("SendMessages", object{"messages": messages}, nil)
}

func (p *person) arrive() error {
	if err := p.resume(p.session); err != nil {
		return err
	}
	return p.enter()
}

func (p *person) markRead(channel string, messages []message) {
	for _, each := range slices.Backward(messages) {
		if each.Kind == "" || each.Kind == "MESSAGE" {
			p.locked(func() { p.target = object{"channelId": channel, "targetSequence": each.Sequence} })
			p.company.spawn("mark", now(), func() error {
				return p.call("MarkRead", object{"channelId": channel, "sequence": each.Sequence}, nil)
			})
			return
		}
	}
}

func (p *person) readLatest(channel string, limit int) (last int, messages []message, err error) {
	var page struct{ Messages []message }
	params := object{"channelId": channel, "beforeSequence": fmt.Sprint(uint64(1) << 63), "limit": limit, "encoding": "text"}
	if err = p.call("ReadHistory", params, &page); len(page.Messages) > 0 {
		last = page.Messages[len(page.Messages)-1].Sequence
	}
	return last, page.Messages, err
}

func (p *person) enter() error {
	channel := p.chooseChannel()
	last, messages, err := p.readLatest(channel, 50)
	if err != nil {
		return err
	}
	entered := &visit{Channel: channel, Last: last}
	p.locked(func() { p.visit = entered })
	p.company.note("visits", entered)
	p.markRead(channel, messages)
	return p.whenOnline(p.subscribe)
}

func (p *person) currentVisit() (current visit) {
	p.locked(func() { current = *p.visit })
	return current
}

// catchUp is only for the check: whatever is acknowledged by now must arrive before the person leaves.
func (p *person) catchUp() error {
	p.locked(func() { p.visit.LeftAt = now() })
	last, _, err := p.readLatest(p.currentVisit().Channel, 1)
	for current := p.currentVisit(); err == nil && current.Last < last; current = p.currentVisit() {
		if now() > current.LeftAt+patience {
			return fmt.Errorf("message %d did not reach %v", last, current)
		}
		sleep(0.01)
	}
	return err
}

func (p *person) switchChannel(float64) error {
	p.switching.Lock()
	defer p.switching.Unlock()
	if err := p.catchUp(); err != nil {
		return err
	}
	return p.enter()
}

func (p *person) send(due float64, fields object) error {
	params := object{"channelId": p.currentVisit().Channel, "text": pick(p.company.Texts), "clientMessageId": secure.Text()}
	maps.Copy(params, fields)
	var result message
	before := p.liveSession()
	if err := p.call("SendMessage", params, &result); err != nil {
		return err
	}
	p.company.note("sends", []any{params["channelId"], result.Sequence, params["text"], due, now()})
	if before != nil && before == p.liveSession() {
		p.company.note("timings", []any{"connectedAck", due, now()})
	}
	return nil
}

func (p *person) react(due float64) error {
	var target object
	p.locked(func() { target, p.target = p.target, nil })
	if target == nil {
		return nil
	}
	target["kind"], target["text"] = "REACTION", fmt.Sprintf(":%x:", rand.Uint32())
	return p.send(due, target)
}

func (p *person) sendPhoto(float64) error {
	channel, photo := p.currentVisit().Channel, make([]byte, p.company.PhotoBytes)
	secure.Read(photo)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: p.company.tls, DisableKeepAlives: true}}
	var file struct{ FileID string }
	err := p.whenOnline(func(s *session) error {
		url := fmt.Sprintf("https://%s/v1/files?channel=%s&name=a.jpg", s.connection.RemoteAddr(), channel)
		request, _ := http.NewRequest(http.MethodPost, url, bytes.NewReader(photo))
		request.Header = http.Header{"Authorization": {"Bearer " + p.Token}, "Content-Type": {"image/jpeg"}}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("an upload: %s", response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&file)
	})
	if err != nil {
		return err
	}
	return p.send(now(), object{"channelId": channel, "fileIds": []string{file.FileID}})
}

func (p *person) search(float64) error {
	var result struct {
		Hits      []struct{}
		IsPartial bool
	}
	err := p.call("SearchMessages", object{"query": pick(p.company.SearchWords), "limit": 20}, &result)
	p.company.note("searches", []any{len(result.Hits), result.IsPartial})
	return err
}

func (p *person) poll(float64) error {
	ids := make([]string, 20)
	for i := range ids {
		ids[i] = pick(p.company.People).ID
	}
	return p.call("GetOnline", object{"userIds": ids}, nil)
}

func (p *person) reconnect(float64) error {
	p.locked(func() {
		p.session.isAbandoned.Store(true)
		p.session.abort()
	})
	return nil
}
