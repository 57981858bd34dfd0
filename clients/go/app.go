package raftogram

import (
	"context"
	"errors"
	"fmt"
	"log"
	"runtime/debug"
	"slices"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

const failureNotice = "That did not work. Please try again, or tell the people who run this app."

const registerPause = 250 * time.Millisecond

const servedKey = "raftogram.serve" // a preference, whose value is the bot's ID

// The person waits for the app after these types, and is told of a failure. "" is a command or a press.
var awaitedTypes = []string{"", "element", "message_shortcut", "shortcut", "view_submission"}

// Handlers are the handlers of interactions, by type, such as "element" or "view_submission".
type Handlers map[string]func(context.Context, *Invocation) error

// Command is a slash command of an [App].
type Command struct {
	Name        string // without a slash
	Hint        string // its arguments, as in "SERVICE [VERSION]"
	Description string
	Run         func(context.Context, *Invocation) error
}

// App has the handlers for [Client.Serve]. They are called concurrently, for different people.
type App struct {
	// Commands replace the bot's registered commands, unless this is nil.
	Commands []Command
	OnPress  func(context.Context, *Invocation) error
	On       Handlers // for all other interactions

	// OnMessage gets what a [Consumer] with Inbox and Direct would. Such a consumer fails with SERVED_BY_APP.
	OnMessage func(context.Context, *Delivery) error

	// OnError is told when a handler has returned an error or panicked. The default logs it.
	OnError func(error)
}

// Serve registers the app's commands, and handles them and the presses of its buttons at least once each. One person's
// are handled in order, and up to 32 people's at once. If a handler fails, the person is told, and the app continues.
//
// Serve ends as [Client.Consume] does, once its handlers have returned. What they have failed at by then comes again at
// the next start. Run one app of a bot at a time.
func (c *Client) Serve(ctx context.Context, app App) error {
	if app.OnError == nil {
		app.OnError = func(err error) { log.Print("raftogram: ", err) }
	}
	if app.Commands != nil {
		request := &pb.SetCommandsRequest{}
		for _, command := range app.Commands {
			if command.Run == nil {
				return invalid("the command %q has no Run", command.Name).because("INVALID_FIELD")
			}
			request.Commands = append(request.Commands,
				&pb.Command{Name: command.Name, Hint: command.Hint, Description: command.Description})
		}
		if err := c.register(ctx, request); err != nil {
			return err
		}
	}
	return c.consume(ctx, Consumer{Inbox: true, Direct: true}, app.handle, &app)
}

// register outlasts any outage once a node has responded. The commands are the app's own, so a repeat undoes nothing.
func (c *Client) register(ctx context.Context, request *pb.SetCommandsRequest) error {
	if _, err := pb.NewClusterClient(c).Discover(ctx, &pb.DiscoverRequest{}); err != nil {
		return err
	}
	passing := []codes.Code{codes.DeadlineExceeded, codes.Unavailable, codes.Aborted}
	for {
		_, err := c.messenger.SetCommands(ctx, request)
		if err == nil || hasEnded(ctx) || !slices.Contains(passing, asError(err).Code) {
			return err
		}
		select {
		case <-time.After(registerPause):
		case <-ctx.Done():
			return contextError(ctx, nil)
		}
	}
}

// claimMarks tells all other consumers that the bot's read marks are the position of an app.
func (k *consumer) claimMarks(ctx context.Context) error {
	return persist(ctx, func() error {
		_, err := k.client.messenger.SetPreference(ctx, &pb.SetPreferenceRequest{Key: servedKey, Value: k.Name})
		return err
	})
}

// refuseIfServed asks the cluster, because the app may run in another process, or be down.
func (k *consumer) refuseIfServed(ctx context.Context) error {
	if k.app != nil || !k.hasAccount {
		return nil
	}
	var list *pb.ListPreferencesResponse
	err := persist(ctx, func() (err error) {
		list, err = k.client.messenger.ListPreferences(ctx, &pb.ListPreferencesRequest{})
		return err
	})
	if err != nil && !slices.Contains(noAccounts, asError(err).Code) {
		return err
	}
	for _, preference := range list.GetPreferences() {
		if preference.Key == servedKey && preference.Value == k.Name {
			return &Error{Code: codes.FailedPrecondition, Reason: "SERVED_BY_APP", Message: fmt.Sprintf(
				"%q is run by Serve, and this consumer would mark its commands as read: use App.OnMessage instead", k.Name)}
		}
	}
	return nil
}

// handle returns an error only if the app must end, with the message unfinished.
func (a *App) handle(ctx context.Context, d *Delivery) error {
	if d.Interaction == nil {
		if a.OnMessage == nil {
			return nil
		}
		_, err := a.attempt(ctx, func() error { return a.OnMessage(ctx, d) })
		return err
	}
	isAwaited := slices.Contains(awaitedTypes, d.Interaction.GetType())
	if !isAwaited && a.On[d.Interaction.GetType()] == nil {
		return nil
	}
	invocation, err := invocationOf(ctx, d)
	if err != nil {
		return err
	}
	hasFailed, err := a.attempt(ctx, func() error { return a.dispatch(ctx, invocation) })
	if !hasFailed || !isAwaited || err != nil {
		return err
	}
	_, err = a.attempt(ctx, func() error {
		return persist(ctx, func() error {
			_, err := invocation.answer(ctx, "failure", Outgoing{Payload: []byte(failureNotice)})
			return err
		})
	})
	return err
}

func (a *App) dispatch(ctx context.Context, i *Invocation) error {
	if i.Type != "" {
		if a.On[i.Type] == nil {
			return fmt.Errorf("the app has no handler for %s", i.Type)
		}
		if isFound, err := i.load(ctx); !isFound || err != nil {
			return err
		}
		return a.On[i.Type](ctx, i)
	}
	if i.Command == "" {
		if a.OnPress == nil {
			return fmt.Errorf("the app has no handler for the button %q", i.ActionID)
		}
		return a.OnPress(ctx, i)
	}
	at := slices.IndexFunc(a.Commands, func(command Command) bool { return command.Name == i.Command })
	if at < 0 {
		return fmt.Errorf("the app has no handler for /%s", i.Command)
	}
	return a.Commands[at].Run(ctx, i)
}

// attempt reports a handler's failure, unless the app is stopping.
func (a *App) attempt(ctx context.Context, handler func() error) (hasFailed bool, stopping error) {
	err := func() (err error) {
		defer func() {
			if cause := recover(); cause != nil {
				err = fmt.Errorf("a handler has panicked: %v\n%s", cause, debug.Stack())
			}
		}()
		return handler()
	}()
	if err != nil && ctx.Err() != nil {
		return true, contextError(ctx, nil)
	}
	if err != nil {
		a.OnError(err)
	}
	return err != nil, nil
}

// persist repeats an idempotent call for as long as an outage lasts.
func persist(ctx context.Context, call func() error) error {
	for {
		if err := call(); !errors.Is(err, context.DeadlineExceeded) || hasEnded(ctx) {
			return err
		}
	}
}
