package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"log"
	"slices"
	"strings"
)

// What the web UI asks for on a new connection. tests/e2e/app/reconnect.test.mjs keeps it equal to the page's calls.
//
//go:embed page_calls.json
var pageCallsText []byte

type pageCall struct {
	Method string
	Params json.RawMessage
}

var pageCalls = func() (calls struct {
	Watch       object
	Inbox, Rest []pageCall
}) {
	if err := json.Unmarshal(pageCallsText, &calls); err != nil {
		log.Fatal(err)
	}
	return calls
}()

// listEnd is what follows the rows in a page of channels.
type listEnd struct {
	IsComplete bool
	Cursor     string
	Resumed    *struct{ HasInboxChanged, HasRestChanged bool }
	count      int // of the channels in all pages
}

// endOf leaves the rows unread.
func endOf(params []byte) (end listEnd, err error) {
	at := bytes.LastIndex(params, []byte(`"isComplete":`))
	if at < 0 {
		return end, errors.New("a page of channels has no isComplete")
	}
	err = json.Unmarshal(append([]byte("{"), params[at:]...), &end)
	return end, err
}

// loadRest makes the calls that the watch has not spared.
func (p *person) loadRest(s *session, list listEnd) error {
	var due []pageCall
	if list.Resumed == nil || list.Resumed.HasRestChanged {
		due = slices.Concat(pageCalls.Rest, pageCalls.Inbox)
	} else if list.Resumed.HasInboxChanged {
		due = pageCalls.Inbox
	}
	var open *visit
	p.locked(func() { open = p.visit })
	for _, call := range due {
		text := strings.ReplaceAll(string(call.Params), `"$users"`, `["`+p.ID+`"]`)
		if open != nil {
			text = strings.ReplaceAll(text, "$channel", open.Channel)
		} else if strings.Contains(text, "$channel") {
			continue
		}
		var params object
		if err := json.Unmarshal([]byte(text), &params); err != nil {
			return err
		}
		if err := s.call(call.Method, params, nil); err != nil {
			return err
		}
	}
	return nil
}
