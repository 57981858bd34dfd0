package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"iter"
	"os"
	"strings"
	"time"

	raftogram "example.com/raftogram/clients/go"
	"example.com/raftogram/clients/go/pb"
)

func (r *request) run(ctx context.Context, c *raftogram.Client) (any, error) {
	switch r.Op {
	case "connect":
		return nil, r.connect()
	case "close":
		return nil, c.Close()
	case "send":
		return r.send(ctx, c), nil
	case "subscribe":
		return nil, unlessCancelled(r.subscribe(ctx, c))
	case "consume":
		return nil, unlessCancelled(r.consume(ctx, c))
	case "serve":
		return nil, unlessCancelled(r.serve(ctx, c))
	case "runCommand":
		at, err := c.RunCommand(ctx, raftogram.Run{Channel: r.Channel, Command: r.Name, Text: r.Text, ID: r.MessageID})
		return object{"channel": at.Channel, "sequence": at.Sequence}, err
	case "pressButton":
		at, err := c.PressButton(ctx, raftogram.Press{Channel: r.Channel, Sequence: r.Sequence, ActionID: r.ActionID, ID: r.MessageID})
		return object{"channel": at.Channel, "sequence": at.Sequence}, err
	case "streamAnswer":
		isComplete, err := c.StreamAnswer(ctx, raftogram.Answer{Channel: r.Channel, Sequence: r.Sequence, Layout: string(r.Layout)}, r.pieces)
		return object{"isComplete": isComplete}, err
	case "position", "continue", "cancel":
		return r.control(), nil
	case "history":
		after := uint64(0)
		if r.After != nil {
			after = *r.After
		}
		if r.Current {
			return collect(c.CurrentHistory(ctx, r.Channel, after), describeMessage)
		}
		return collect(c.History(ctx, r.Channel, after), describeMessage)
	case "historyBefore":
		if r.Current {
			return collect(c.CurrentHistoryBefore(ctx, r.Channel, r.Before), describeMessage)
		}
		return collect(c.HistoryBefore(ctx, r.Channel, r.Before), describeMessage)
	case "thread":
		return collect(c.Thread(ctx, r.Channel, r.Root), describeMessage)
	case "join":
		return nil, c.JoinChannel(ctx, r.Channel)
	case "leave":
		return nil, c.LeaveChannel(ctx, r.Channel)
	case "setArchived":
		return nil, c.SetArchived(ctx, r.Channel, r.IsArchived)
	case "findChannels":
		filter := raftogram.ChannelFilter{Query: r.Query, JoinedOnly: r.JoinedOnly}
		return collect(c.FindChannels(ctx, filter), (*raftogram.Channel).GetChannelId)
	case "deleteChannel":
		return nil, c.DeleteChannel(ctx, r.Channel)
	case "createChannel":
		return nil, c.CreateChannel(ctx, r.Channel)
	case "channels":
		return collect(c.Channels(ctx, r.Prefix), (*raftogram.Channel).GetChannelId)
	case "createPrivate":
		channel, err := r.createPrivate(ctx, c)
		return object{"channel": channel.GetChannelId()}, err
	case "setEndUser":
		return describeUser(c.SetEndUser(ctx, raftogram.EndUser{Subject: r.Subject, DisplayName: r.Name, Metadata: r.Metadata}))
	case "getEndUser":
		return describeUser(c.GetEndUser(ctx, r.Subject))
	case "setChannelMetadata":
		channel, err := c.SetChannelMetadata(ctx, r.Channel, r.Metadata)
		return object{"metadata": channel.GetMetadata()}, err
	case "conversations":
		filter := raftogram.ConversationFilter{UnreadOnly: r.UnreadOnly, Metadata: r.Metadata}
		return collect(c.Conversations(ctx, filter), func(each *raftogram.Conversation) object {
			return object{"channel": each.GetChannel().GetChannelId(), "text": each.GetLastMessage().GetText()}
		})
	case "createConversationsHook":
		id, secret, err := c.CreateConversationsHook(ctx, r.Name, r.URL)
		return object{"id": id, "secret": secret}, err
	case "openDirect":
		channel, err := c.OpenDirect(ctx, r.Users...)
		return object{"channel": channel.GetChannelId()}, err
	case "addMembers":
		return nil, c.AddMembers(ctx, r.Channel, r.Users...)
	case "removeMember":
		return nil, c.RemoveMember(ctx, r.Channel, r.User)
	case "members":
		return collect(c.Members(ctx, r.Channel), (*raftogram.Member).GetUserId)
	case "upload":
		content, err := os.Open(r.Path)
		if err != nil {
			return nil, err
		}
		defer content.Close()
		described := raftogram.NewFile{Channel: r.Channel, Name: r.Name, ContentType: r.ContentType, DurationMs: r.DurationMs}
		file, err := c.UploadWith(ctx, described, content)
		return object{"id": file.GetFileId(), "size": file.GetSize(), "sha256": file.GetSha256()}, err
	case "download":
		content, err := os.Create(r.Path)
		if err != nil {
			return nil, err
		}
		defer content.Close()
		_, err = c.Download(ctx, r.File, content)
		return nil, err
	case "search":
		hits, err := collect(c.Search(ctx, raftogram.Query{Text: r.Query, Channel: r.Channel}), func(hit raftogram.Hit) object {
			return object{"channel": hit.Message.Channel, "sequence": hit.Message.Sequence, "text": hit.Text, "editor": hit.Editor}
		})
		if errors.Is(err, raftogram.ErrPartialSearch) {
			return hits, nil
		}
		return hits, err
	case "kvSet":
		return nil, c.KV().Set(ctx, r.Key, r.Value)
	case "kvDelete":
		return nil, c.KV().Delete(ctx, r.Key)
	case "kvGet":
		value, found, err := c.KV().Get(ctx, r.Key)
		return object{"found": found, "value": value}, err
	case "rawSetTopic":
		response, err := pb.NewMessengerClient(c).SetTopic(ctx, &pb.SetTopicRequest{ChannelId: r.Channel, Topic: r.Topic})
		return object{"topic": response.GetChannel().GetTopic()}, err
	}
	return nil, fmt.Errorf("unknown op %q", r.Op)
}

func (r *request) createPrivate(ctx context.Context, c *raftogram.Client) (*raftogram.Channel, error) {
	if r.Metadata == nil && !r.SharesReads {
		return c.CreatePrivateChannel(ctx, r.Name, r.Members...)
	}
	return c.CreatePrivateChannelWith(ctx,
		raftogram.PrivateChannel{Name: r.Name, Members: r.Members, Metadata: r.Metadata, SharesReads: r.SharesReads})
}

func describeUser(user *raftogram.User, err error) (object, error) {
	return object{"id": user.GetUserId(), "name": user.GetDisplayName(), "metadata": user.GetMetadata()}, err
}

func (r *request) subscribeOptions() []raftogram.SubscribeOption {
	if !r.Presence {
		return nil
	}
	return []raftogram.SubscribeOption{raftogram.WithPresence(raftogram.Presence{
		OnPresence: func(p raftogram.PresenceChange) {
			r.emit("event", object{"presence": object{"joined": p.Joined, "left": p.Left, "count": p.Count, "isFirst": p.IsFirst}})
		},
		OnSignal: func(s *raftogram.Signal) {
			r.emit("event", object{"signal": object{"user": s.UserId, "kind": s.Kind, "data": s.Data}})
		},
		OnReads: func(marks []*raftogram.ReadMark) {
			for _, mark := range marks {
				r.emit("event", object{"read": object{"user": mark.UserId, "sequence": mark.Sequence}})
			}
		},
	})}
}

func (r *request) pieces(yield func(string, error) bool) {
	for _, piece := range r.Pieces {
		var err error
		if piece == "fail" {
			err = errors.New("scripted")
		}
		if !yield(piece, err) {
			return
		}
	}
}

func (r *request) connect() error {
	options := []raftogram.Option{raftogram.WithToken(r.Token)}
	if r.CaFile != "" {
		pem, err := os.ReadFile(r.CaFile)
		if err != nil {
			return err
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		options = append(options, raftogram.WithTLS(&tls.Config{RootCAs: roots}))
	}
	if r.TokenFile != "" {
		options = append(options, raftogram.WithTokenFunc(r.readToken))
	}
	if r.Discovery != nil {
		options = append(options, raftogram.WithDiscovery(*r.Discovery))
	}
	if r.TimeoutMs > 0 {
		options = append(options, raftogram.WithTimeout(time.Duration(r.TimeoutMs)*time.Millisecond))
	}
	client, err := raftogram.New(strings.Join(r.Addresses, ","), options...)
	mu.Lock()
	defer mu.Unlock()
	clients[r.Client] = client
	return err
}

func (r *request) readToken(context.Context) (string, error) {
	calls, err := os.OpenFile(r.TokenFile+".calls", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	defer calls.Close()
	if _, err := calls.WriteString("."); err != nil {
		return "", err
	}
	token, err := os.ReadFile(r.TokenFile)
	return string(token), err
}

func (r *request) send(ctx context.Context, c *raftogram.Client) []object {
	var sends []*raftogram.Pending
	for _, m := range r.Messages {
		var mentioned *raftogram.Mentioned
		if m.Mentioned != nil {
			mentioned = &raftogram.Mentioned{UserIds: *m.Mentioned}
		}
		sends = append(sends, c.SendAsync(ctx, raftogram.Outgoing{
			Channel: m.Channel, Payload: []byte(m.Text), ID: m.ID, Author: m.Author,
			Kind: raftogram.Kind(pb.MessageKind_value[m.Kind]), Target: m.Target, FileIDs: m.Files,
			Mentioned: mentioned, InThread: m.InThread, AlsoInChannel: m.AlsoInChannel,
			Buttons: m.buttons(), AboutChannel: m.About, Layout: string(m.Layout), Streaming: m.IsStreaming,
			ErasesEarlier: m.ErasesEarlier, Metadata: m.Metadata, LinkPreviews: m.LinkPreviews,
		}))
	}
	results := []object{}
	for _, pending := range sends {
		if sequence, err := pending.Wait(); err != nil {
			results = append(results, object{"error": describeError(err)})
		} else {
			results = append(results, object{"sequence": sequence})
		}
	}
	return results
}

func (r *request) subscribe(ctx context.Context, c *raftogram.Client) (err error) {
	var subscription *raftogram.Subscription
	if r.After == nil {
		subscription, err = c.SubscribeNew(ctx, r.Channel, r.subscribeOptions()...)
	} else {
		subscription, err = c.Subscribe(ctx, r.Channel, raftogram.Cursor{Sequence: *r.After, ClusterID: r.ClusterID}, r.subscribeOptions()...)
	}
	if err != nil {
		return err
	}
	mu.Lock()
	r.subscription = subscription
	mu.Unlock()
	for message, err := range subscription.Messages() {
		if err == nil {
			err = r.report(ctx, object{"message": describeMessage(message)})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *request) consume(ctx context.Context, c *raftogram.Client) error {
	consumer := raftogram.Consumer{Name: r.Name, Channel: r.Channel, Inbox: r.Inbox, Direct: r.Direct, FromNow: r.FromNow}
	if r.OnGap {
		consumer.OnGap = func(gap error) { r.emit("event", object{"gap": describeError(gap)}) }
	}
	return c.Consume(ctx, consumer, func(ctx context.Context, d *raftogram.Delivery) error {
		replies, reply, reason := []uint64{}, d.Reply, ""
		if r.InThread {
			reply = d.ReplyInThread
		}
		if r.ReplyFiles != nil {
			reply = func(ctx context.Context, payload []byte) (uint64, error) {
				return d.ReplyWith(ctx, raftogram.Outgoing{Payload: payload, FileIDs: r.ReplyFiles, InThread: r.InThread})
			}
		}
		if d.Reason != 0 {
			reason = d.Reason.String()
		}
		for i := 0; i < len(r.Replies) && d.Mentions(); i++ {
			r.failFirst(ctx, func(ctx context.Context) (uint64, error) { return reply(ctx, []byte(r.Replies[i])) })
			sequence, err := reply(ctx, []byte(r.Replies[i]))
			if err != nil {
				return err
			}
			replies = append(replies, sequence)
		}
		return r.report(ctx, object{
			"message": describeMessage(d.Message), "mentions": d.Mentions(), "replies": replies,
			"reason": reason, "editor": d.Editor, "isDirect": d.Direct,
		})
	})
}

func (r *request) serve(ctx context.Context, c *raftogram.Client) error {
	run := func(ctx context.Context, i *raftogram.Invocation) (err error) {
		r.emit("event", object{"invocation": object{
			"id": i.ID, "user": i.User, "channel": i.Channel, "command": i.Command, "text": i.Text,
			"actionId": i.ActionID, "value": i.Value, "sequence": i.Sequence, "type": i.Type, "values": i.Values,
			"callback": i.View.GetCallbackId(), "quoted": cmp.Or(i.Message, &raftogram.Message{}).Text(),
		}})
		for _, m := range r.Scripts[cmp.Or(i.Command, i.ActionID, i.View.GetCallbackId(), i.Type)] {
			with := map[string]func(context.Context, raftogram.Outgoing) (uint64, error){"answer": i.AnswerWith, "say": i.SayWith, "update": i.UpdateWith}[m.Step]
			if with != nil && m.Layout != nil {
				m.Step = "with"
			}
			switch m.Step {
			case "with":
				_, err = with(ctx, raftogram.Outgoing{Layout: string(m.Layout)})
			case "home":
				_, err = c.PublishHome(ctx, i.User, string(m.Layout))
			case "open":
				_, err = i.OpenModal(ctx, string(m.Layout))
			case "respond":
				_, err = i.Respond(ctx, pb.SetViewRequest_Operation(pb.SetViewRequest_Operation_value[m.Text]), string(m.Layout))
			case "answer":
				r.failFirst(ctx, func(ctx context.Context) (uint64, error) { return i.Answer(ctx, m.Text, m.buttons()...) })
				_, err = i.Answer(ctx, m.Text, m.buttons()...)
			case "say":
				_, err = i.Say(ctx, m.Text, m.buttons()...)
			case "update":
				_, err = i.Update(ctx, m.Text, m.buttons()...)
			case "hang":
				<-ctx.Done()
				err = ctx.Err()
			default:
				panic("scripted")
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	app := raftogram.App{Commands: r.Commands, OnPress: run, On: raftogram.Handlers{}}
	for _, name := range r.Types {
		app.On[name] = run
	}
	app.OnError = func(err error) { r.emit("event", object{"failure": describeError(err)}) }
	for i := range app.Commands {
		app.Commands[i].Run = run
	}
	if r.WithMessages {
		app.OnMessage = func(_ context.Context, d *raftogram.Delivery) error {
			r.emit("event", object{"message": describeMessage(d.Message)})
			return nil
		}
	}
	return c.Serve(ctx, app)
}

func (r *request) failFirst(ctx context.Context, call func(context.Context) (uint64, error)) {
	if r.FailFirst {
		cancelled, cancel := context.WithCancel(ctx)
		cancel()
		if _, err := call(cancelled); err == nil {
			panic("a cancelled call has succeeded")
		}
	}
}

// report emits the event of a message, and waits for "continue" if the request has asked for that.
func (r *request) report(ctx context.Context, event object) error {
	r.emit("event", event)
	if !r.Step {
		return nil
	}
	select {
	case <-r.steps:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *request) control() any {
	mu.Lock()
	defer mu.Unlock()
	switch target := requests[r.Target]; {
	case r.Op == "continue":
		target.steps <- struct{}{}
	case r.Op == "cancel":
		target.cancel()
	case target.subscription != nil:
		cursor := target.subscription.Cursor()
		return object{"cursor": cursor.Sequence, "clusterId": cursor.ClusterID}
	}
	return nil
}

func unlessCancelled(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func collect[T, U any](items iter.Seq2[T, error], describe func(T) U) ([]U, error) {
	list := []U{}
	for item, err := range items {
		if err != nil {
			return list, err
		}
		list = append(list, describe(item))
	}
	return list, nil
}
