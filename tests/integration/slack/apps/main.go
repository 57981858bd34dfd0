// A slack-go app as it is written for Slack, but for OptionAPIURL.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/slack-go/slack"
	"github.com/slack-go/slack/slackevents"
	"github.com/slack-go/slack/socketmode"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func history(api *slack.Client, channel string) string {
	var lines []string
	request := &slack.GetConversationHistoryParameters{ChannelID: channel, Limit: 2}
	for pages := 1; ; pages++ {
		page, err := api.GetConversationHistory(request)
		check(err)
		for _, message := range page.Messages {
			if strings.HasPrefix(message.Text, "line") {
				lines = append(lines, message.Text)
			}
		}
		if !page.HasMore {
			return fmt.Sprintf("pages: %t, %s", pages > 2, strings.Join(lines, " "))
		}
		request.Cursor = page.ResponseMetaData.NextCursor
	}
}

func onMention(api *slack.Client, event *slackevents.AppMentionEvent) (err error) {
	switch {
	case strings.HasSuffix(event.Text, "upload"):
		content := strings.Repeat("a=1&b=2\r\n", 150000)
		_, err = api.UploadFile(slack.UploadFileParameters{Channel: event.Channel, Filename: "report.txt",
			InitialComment: "the report", Reader: strings.NewReader(content), FileSize: len(content)})
	case strings.HasSuffix(event.Text, "history"):
		_, _, err = api.PostMessage(event.Channel, slack.MsgOptionText(history(api, event.Channel), false))
	default:
		_, _, err = api.PostMessage(event.Channel, slack.MsgOptionText("hello <@"+event.User+">", false),
			slack.MsgOptionTS(event.TimeStamp))
	}
	return err
}

func onCommand(api *slack.Client, command slack.SlashCommand) error {
	button := slack.NewButtonBlockElement("ship", command.Text, slack.NewTextBlockObject("plain_text", "Ship", false, false))
	_, _, err := api.PostMessage(command.ChannelID, slack.MsgOptionResponseURL(command.ResponseURL, slack.ResponseTypeInChannel),
		slack.MsgOptionBlocks(slack.NewSectionBlock(slack.NewTextBlockObject("mrkdwn", "ship it?", false, false), nil, nil),
			slack.NewActionBlock("", button)))
	return err
}

func onPress(api *slack.Client, press slack.InteractionCallback) error {
	_, _, _, err := api.UpdateMessage(press.Channel.ID, press.Message.Timestamp, slack.MsgOptionText("shipping", false))
	check(err)
	return slack.PostWebhook(press.ResponseURL,
		&slack.WebhookMessage{ReplaceOriginal: true, Text: "shipped " + press.ActionCallback.BlockActions[0].Value})
}

func main() {
	api := slack.New(os.Getenv("SLACK_BOT_TOKEN"), slack.OptionAppLevelToken(os.Getenv("SLACK_APP_TOKEN")),
		slack.OptionAPIURL(os.Getenv("SLACK_API_URL")))
	socket := socketmode.New(api)
	go func() { check(socket.Run()) }()
	for event := range socket.Events {
		switch data := event.Data.(type) {
		case slackevents.EventsAPIEvent:
			socket.Ack(*event.Request)
			if mention, ok := data.InnerEvent.Data.(*slackevents.AppMentionEvent); ok {
				check(onMention(api, mention))
			}
		case slack.SlashCommand:
			socket.Ack(*event.Request, map[string]string{"text": "working on " + data.Text})
			check(onCommand(api, data))
		case slack.InteractionCallback:
			socket.Ack(*event.Request)
			check(onPress(api, data))
		case *socketmode.ErrorBadMessage:
			log.Fatalf("%v: %s", data.Cause, data.Message)
		}
		if event.Type == socketmode.EventTypeHello {
			fmt.Println("connected")
		}
	}
}
