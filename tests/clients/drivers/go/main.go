// This program exposes the Go library to the scenarios. tests/clients/README.md defines its protocol.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	raftogram "example.com/raftogram/clients/go"
	"example.com/raftogram/clients/go/pb"
	"google.golang.org/genproto/googleapis/rpc/code"
)

type object = map[string]any

// request has the fields of all operations.
type request struct {
	ID, Target, TimeoutMs                                    int
	Op, Client, CaFile, Token, TokenFile, Channel, ClusterID string
	Name, Prefix, User, ContentType, Path, File, Query       string
	Key, Value, Topic                                        string
	Addresses, Replies, Members, Users                       []string
	Discovery                                                *bool
	After                                                    *uint64
	Before                                                   uint64
	Root                                                     uint64
	Direct, Current                                          bool
	ReplyFiles                                               []string
	Inbox, FromNow, InThread, JoinedOnly, IsArchived         bool
	Step, OnGap, FailFirst                                   bool
	Messages                                                 []outgoing

	Text, ActionID, MessageID string
	Sequence                  uint64
	Commands                  []raftogram.Command
	Scripts                   map[string][]outgoing
	Types, Pieces             []string
	Layout                    json.RawMessage
	WithMessages              bool

	Subject, URL                      string
	Metadata                          map[string]string
	DurationMs                        uint32
	Presence, SharesReads, UnreadOnly bool

	cancel       context.CancelFunc
	steps        chan struct{}
	subscription *raftogram.Subscription // guarded by mu
}

func titlesOf(previews []*raftogram.LinkPreview) (titles []string) {
	for _, preview := range previews {
		titles = append(titles, preview.Title)
	}
	return titles
}

type outgoing struct {
	Channel, Text, ID, Author, Kind string
	Target                          uint64
	Files                           []string
	InThread, AlsoInChannel         bool
	ErasesEarlier                   bool
	Mentioned                       *[]string
	Layout                          json.RawMessage
	IsStreaming                     bool
	Metadata                        map[string]string
	LinkPreviews                    []*raftogram.LinkPreview
	About, Step                     string
	Buttons                         []struct{ ActionID, Label, Value, Style string }
}

func (m outgoing) buttons() (buttons []*raftogram.Button) {
	for _, b := range m.Buttons {
		style := pb.Button_Style(pb.Button_Style_value[b.Style])
		buttons = append(buttons, &raftogram.Button{ActionId: b.ActionID, Label: b.Label, Value: b.Value, Style: style})
	}
	return buttons
}

const stepsAheadMax = 1 << 16

var (
	mu       sync.Mutex // guards the next three
	output   = json.NewEncoder(os.Stdout)
	clients  = map[string]*raftogram.Client{}
	requests = map[int]*request{}
)

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		r := &request{steps: make(chan struct{}, stepsAheadMax)}
		if err := input.Decode(r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		ctx, cancel := r.context()
		r.cancel = cancel
		mu.Lock()
		requests[r.ID] = r
		client := clients[r.Client]
		mu.Unlock()
		go func() {
			defer cancel()
			if result, err := r.run(ctx, client); err != nil {
				r.emit("error", describeError(err))
			} else if result != nil {
				r.emit("result", result)
			} else {
				r.emit("result", object{})
			}
		}()
	}
}

func (r *request) context() (context.Context, context.CancelFunc) {
	if r.TimeoutMs > 0 {
		return context.WithTimeout(context.Background(), time.Duration(r.TimeoutMs)*time.Millisecond)
	}
	return context.WithCancel(context.Background())
}

func (r *request) emit(key string, value any) {
	mu.Lock()
	defer mu.Unlock()
	if err := output.Encode(object{"id": r.ID, key: value}); err != nil {
		log.Fatal(err)
	}
}

func describeMessage(m raftogram.Message) object {
	files := []string{}
	for _, file := range m.Files {
		files = append(files, file.FileId)
	}
	buttons := []object{}
	for _, b := range m.Buttons {
		buttons = append(buttons, object{"actionId": b.ActionId, "label": b.Label, "value": b.Value, "style": b.Style.String()})
	}
	var interaction object
	if i := m.Interaction; i != nil {
		interaction = object{
			"command": i.Command, "text": i.Text, "actionId": i.ActionId, "value": i.Value, "channelId": i.ChannelId,
			"sequence": i.Sequence,
		}
	}
	return object{
		"buttons": buttons, "interaction": interaction, "about": m.AboutChannel,
		"aboutThread": m.AboutThread, "layout": m.Layout, "isStreaming": m.Streaming, "isStreamEnd": m.StreamEnd,
		"channel": m.Channel, "sequence": m.Sequence, "author": m.Author, "text": m.Text(), "id": m.ID,
		"kind": m.Kind.String(), "target": m.Target, "isDeleted": m.Deleted, "files": files, "sender": m.Sender, "editor": m.Editor,
		"isRewritten": m.Rewritten, "metadata": m.Metadata, "linkPreviews": titlesOf(m.LinkPreviews),
		"isImported": m.Imported, "thread": m.Thread, "isThreadOnly": m.ThreadOnly, "mentioned": append([]string{}, m.Mentioned.GetUserIds()...),
	}
}

func describeError(err error) object {
	e, ok := errors.AsType[*raftogram.Error](err)
	if !ok {
		return object{"type": "foreign", "message": err.Error()}
	}
	out := object{
		"type": "error", "code": code.Code(e.Code).String(), "reason": e.Reason, "movedTo": e.MovedTo,
		"unknown": errors.Is(err, raftogram.ErrOutcomeUnknown), "message": err.Error(),
	}
	if e, ok := errors.AsType[*raftogram.TrimmedError](err); ok {
		out["type"], out["channel"], out["first"], out["last"] = "trimmed", e.Channel, e.First, e.Last
	} else if e, ok := errors.AsType[*raftogram.AccessLostError](err); ok {
		out["type"], out["channel"] = "accessLost", e.Channel
	} else if _, ok := errors.AsType[*raftogram.ClusterChangedError](err); ok {
		out["type"] = "clusterChanged"
	}
	return out
}
