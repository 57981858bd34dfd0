package raftogram

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/raftogram/clients/go/pb"
)

// View is a modal or a Home.
type View = pb.View

// The operations of [Invocation.Respond].
const (
	ModalClose  = pb.SetViewRequest_CLOSE
	ModalClear  = pb.SetViewRequest_CLEAR  // closes its whole stack
	ModalReject = pb.SetViewRequest_REJECT // takes errors, by block id
	ModalUpdate = pb.SetViewRequest_UPDATE // takes a view
	ModalPush   = pb.SetViewRequest_PUSH   // takes a view
)

// ReadInteraction has more about these types.
var readableTypes = []string{"home_opened", "message_shortcut", "view_closed", "view_element", "view_submission"}

// PublishHome replaces a person's Home of this app. The view is JSON.
func (c *Client) PublishHome(ctx context.Context, user, view string) (*View, error) {
	response, err := pb.NewAppsClient(c).SetView(ctx,
		&pb.SetViewRequest{Operation: pb.SetViewRequest_PUBLISH, UserId: user, Content: view, RequestId: rand.Text()})
	return response.GetView(), err
}

// OpenModal works once, within 30 s of the interaction. The view is JSON.
func (i *Invocation) OpenModal(ctx context.Context, view string) (*View, error) {
	return i.Respond(ctx, pb.SetViewRequest_OPEN, view)
}

// Respond changes the view that was used. A submitted modal stays open until then. The content is JSON, or empty.
func (i *Invocation) Respond(ctx context.Context, operation pb.SetViewRequest_Operation, content string) (*View, error) {
	d, k := i.delivery, i.delivery.consumer
	request := &pb.SetViewRequest{
		Operation: operation, Trigger: &pb.InteractionResponse{ChannelId: d.Channel, Sequence: d.Sequence},
		Content: content,
	}
	if operation == ModalReject {
		request.Content, request.Errors = "", content
	}
	return takeStep(&i.views, []any{operation, content}, func(number uint64) (*View, error) {
		request.RequestId = replyID(k.Name, d.Channel, d.Sequence, fmt.Sprint("view ", number))
		response, err := pb.NewAppsClient(k.client).SetView(inCluster(ctx, k.clusterID), request)
		return response.GetView(), err
	})
}

// load sets Values, View and Message. It reports false if they are gone.
func (i *Invocation) load(ctx context.Context) (bool, error) {
	d, k := i.delivery, i.delivery.consumer
	if i.Type == "element" {
		return true, json.Unmarshal([]byte(i.Details), &struct{ Values any }{&i.Values})
	}
	if !slices.Contains(readableTypes, i.Type) {
		return true, nil
	}
	var found *pb.ReadInteractionResponse
	err := persist(ctx, func() (err error) {
		request := &pb.ReadInteractionRequest{ChannelId: d.Channel, Sequence: d.Sequence}
		found, err = pb.NewAppsClient(k.client).ReadInteraction(inCluster(ctx, k.clusterID), request)
		return err
	})
	if err != nil && asError(err).Reason == "TARGET_NOT_FOUND" {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	i.View = found.View
	if found.Message != nil {
		i.Message = new(messageOf(d.Interaction.ChannelId, found.Message))
	}
	err = json.Unmarshal([]byte(cmp.Or(found.Values, "{}")), &i.Values)
	delete(i.Values, "")
	return true, err
}
