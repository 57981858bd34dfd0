package raftogram

import (
	"context"
	"iter"

	"example.com/raftogram/clients/go/pb"
)

// User is an account.
type User = pb.User

// EndUser describes a user of your application, who logs in with its JWTs.
type EndUser struct {
	Subject     string            // the sub of their JWTs
	DisplayName string            // empty: unchanged
	Metadata    map[string]string // merged into what they have; an empty value removes its key
}

// SetEndUser creates or updates an end user. Every other method knows them by the result's UserId.
func (c *Client) SetEndUser(ctx context.Context, user EndUser) (*User, error) {
	response, err := pb.NewAccountsClient(c).SetEndUser(ctx,
		&pb.SetEndUserRequest{Subject: user.Subject, DisplayName: user.DisplayName, Metadata: user.Metadata})
	return response.GetUser(), err
}

// GetEndUser finds the end user of a JWT subject, or fails with the reason USER_NOT_FOUND.
func (c *Client) GetEndUser(ctx context.Context, subject string) (*User, error) {
	response, err := pb.NewAccountsClient(c).GetEndUser(ctx, &pb.GetEndUserRequest{Subject: subject})
	return response.GetUser(), err
}

// SetChannelMetadata merges entries into a private channel's metadata. An empty value removes its key.
func (c *Client) SetChannelMetadata(ctx context.Context, channel string, metadata map[string]string) (*Channel, error) {
	response, err := c.messenger.SetChannelMetadata(ctx,
		&pb.SetChannelMetadataRequest{ChannelId: channel, Metadata: metadata})
	return response.GetChannel(), err
}

// Conversation is a private or direct channel, with its last message and what the reader has not read.
type Conversation = pb.Conversation

// ConversationFilter selects conversations. The zero value selects all of the caller's.
type ConversationFilter struct {
	Reader       string // the caller by default
	UnreadOnly   bool
	EndUsersOnly bool              // only those of which an end user is or was a member
	Metadata     map[string]string // only those that have all these entries
}

// Conversations yields the conversations that match the filter, starting with the one that has the newest message.
func (c *Client) Conversations(ctx context.Context, filter ConversationFilter) iter.Seq2[*Conversation, error] {
	return func(yield func(*Conversation, error) bool) {
		token := ""
		pages(func(*Conversation) ([]*Conversation, bool, error) {
			page, err := c.messenger.ListConversations(ctx, &pb.ListConversationsRequest{
				ReaderId: filter.Reader, UnreadOnly: filter.UnreadOnly, EndUsersOnly: filter.EndUsersOnly,
				Metadata: filter.Metadata, PageToken: token,
			})
			token = page.GetNextPageToken()
			return page.GetConversations(), token != "", err
		})(yield)
	}
}

// CreateConversationsHook creates an outgoing webhook for every channel that the caller owns or that has an end user.
// The secret signs its deliveries, and is not shown again.
func (c *Client) CreateConversationsHook(ctx context.Context, name, url string) (hookID, secret string, err error) {
	response, err := pb.NewHooksClient(c).CreateOutgoingHook(ctx,
		&pb.CreateOutgoingHookRequest{Name: name, Url: url, AllConversations: true})
	return response.GetHookId(), response.GetSecret(), err
}
