package raftogram

import (
	"context"
	"crypto/rand"
	"iter"

	"example.com/raftogram/clients/go/pb"
)

// Channel describes a public, private or direct channel.
type Channel = pb.Channel

// Member is a member of a channel.
type Member = pb.ChannelMember

// CreateChannel creates a public channel, unless it exists. For a name or retention limits, use the generated stub.
func (c *Client) CreateChannel(ctx context.Context, channel string) error {
	if channel == "" {
		return invalid("the channel's id is empty").because("INVALID_FIELD")
	}
	_, err := c.messenger.CreateChannel(ctx, &pb.CreateChannelRequest{ChannelId: channel, Name: channel})
	return err
}

// CreatePrivateChannel creates a channel for the caller, who owns it, and these members. It is repeated
// after a lost response, but after [ErrOutcomeUnknown] another call may create a second channel.
func (c *Client) CreatePrivateChannel(ctx context.Context, name string, members ...string) (*Channel, error) {
	return c.CreatePrivateChannelWith(ctx, PrivateChannel{Name: name, Members: members})
}

// PrivateChannel describes a private channel that is to be created.
type PrivateChannel struct {
	Name        string
	Members     []string          // beside the caller
	Metadata    map[string]string // your application's own data; guests and end users never get it
	SharesReads bool              // the members see each other's read marks
}

// CreatePrivateChannelWith is like [Client.CreatePrivateChannel], for a channel with more, such as Metadata.
func (c *Client) CreatePrivateChannelWith(ctx context.Context, channel PrivateChannel) (*Channel, error) {
	request := &pb.CreatePrivateChannelRequest{
		Name: channel.Name, MemberIds: channel.Members, Metadata: channel.Metadata, SharesReads: channel.SharesReads,
		RequestId: rand.Text(),
	}
	response, err := c.messenger.CreatePrivateChannel(ctx, request)
	return response.GetChannel(), err
}

// OpenDirect finds or creates the channel for direct messages between the caller and these users.
func (c *Client) OpenDirect(ctx context.Context, users ...string) (*Channel, error) {
	response, err := c.messenger.OpenDirect(ctx, &pb.OpenDirectRequest{UserIds: users})
	return response.GetChannel(), err
}

// DeleteChannel deletes a channel with its messages and files.
func (c *Client) DeleteChannel(ctx context.Context, channel string) error {
	_, err := c.messenger.DeleteChannel(ctx, &pb.DeleteChannelRequest{ChannelId: channel})
	return err
}

// Channels yields the channels that the caller can see and whose ids have this prefix, ordered by id.
func (c *Client) Channels(ctx context.Context, prefix string) iter.Seq2[*Channel, error] {
	return c.FindChannels(ctx, ChannelFilter{Prefix: prefix})
}

// ChannelFilter selects channels. The zero value selects all that the caller can see.
type ChannelFilter struct {
	Prefix     string // of the id
	Query      string // a word of the id, name or topic begins with it, regardless of case and accents
	JoinedOnly bool   // what the caller has joined, without archived and hidden channels

	// WithPermissions fills each channel's Permissions.
	WithPermissions bool
}

// FindChannels yields the channels that match the filter, ordered by id.
func (c *Client) FindChannels(ctx context.Context, filter ChannelFilter) iter.Seq2[*Channel, error] {
	return pages(func(last *Channel) ([]*Channel, bool, error) {
		page, err := c.messenger.ListChannels(ctx, &pb.ListChannelsRequest{
			Prefix: filter.Prefix, Query: filter.Query, JoinedOnly: filter.JoinedOnly,
			WithPermissions: filter.WithPermissions, AfterChannelId: last.GetChannelId(), Limit: listPageSize,
		})
		return page.GetChannels(), page.GetHasMore(), err
	})
}

// JoinChannel makes the caller follow a public channel. Reading and sending do not need that.
func (c *Client) JoinChannel(ctx context.Context, channel string) error {
	_, err := c.messenger.JoinChannel(ctx, &pb.JoinChannelRequest{ChannelId: channel})
	return err
}

// LeaveChannel undoes [Client.JoinChannel]. To leave a private channel, use [Client.RemoveMember].
func (c *Client) LeaveChannel(ctx context.Context, channel string) error {
	_, err := c.messenger.LeaveChannel(ctx, &pb.LeaveChannelRequest{ChannelId: channel})
	return err
}

// SetArchived archives a channel, so that it can only be read, or undoes that.
func (c *Client) SetArchived(ctx context.Context, channel string, isArchived bool) error {
	_, err := c.messenger.ArchiveChannel(ctx, &pb.ArchiveChannelRequest{ChannelId: channel, IsArchived: isArchived})
	return err
}

// AddMembers adds users to a channel.
func (c *Client) AddMembers(ctx context.Context, channel string, users ...string) error {
	_, err := c.messenger.AddChannelMembers(ctx, &pb.AddChannelMembersRequest{ChannelId: channel, UserIds: users})
	return err
}

// RemoveMember removes a user from a channel. If user is empty, the caller leaves.
func (c *Client) RemoveMember(ctx context.Context, channel, user string) error {
	_, err := c.messenger.RemoveChannelMember(ctx, &pb.RemoveChannelMemberRequest{ChannelId: channel, UserId: user})
	return err
}

// Members yields the members of a channel, ordered by id. Those of a public one are who has joined it.
func (c *Client) Members(ctx context.Context, channel string) iter.Seq2[*Member, error] {
	return pages(func(last *Member) ([]*Member, bool, error) {
		page, err := c.messenger.ListChannelMembers(ctx,
			&pb.ListChannelMembersRequest{ChannelId: channel, AfterUserId: last.GetUserId(), Limit: listPageSize})
		return page.GetMembers(), page.GetHasMore(), err
	})
}
