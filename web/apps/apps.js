// Connects bots' commands, buttons and private answers to the rest of the web UI.
import { AnswerRows } from './answer_rows.js';
import { Answers } from './answers.js';
import { BotCommands } from './bot_commands.js';
import { Buttons } from './buttons.js';
import { perFrame } from '../lib/dom.js';
import { Interactions } from './interactions.js';
import { botButtons } from '../messages/message_view.js';
import { afterChange } from '../store/effects.js';

/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../channels/channels.js').Channels} channels
 * @property {import('../messages/timeline.js').Timeline} timeline
 */

export class Apps {
  commands;
  interactions;
  buttons;
  /** An interaction has another state, or a channel may have been archived. */
  onRefresh = () => {};
  #answers;

  /** @param {Parts} parts */
  constructor(parts) {
    const { client, timeline } = parts;
    const refresh = () => {
      this.buttons.refresh();
      this.onRefresh();
    };
    const onChange = perFrame(() => {
      timeline.keepingPlace(refresh);
      timeline.scheduleSettle();
    });
    const interactions = new Interactions(parts, onChange);
    this.interactions = interactions;
    this.#answers = new Answers(client, (channelId, messages) => {
      interactions.sawDirect(channelId, messages);
      onChange();
    });
    this.buttons = new Buttons(parts, interactions, this.#answers);
    this.commands = new BotCommands(client, interactions);
    const rows = new AnswerRows(timeline, this.#answers, interactions);
    timeline.asidesOf = () => rows.list();
    botButtons.elementOf = (place, message) => this.buttons.elementOf(place, message);
    afterChange(() => parts.channels.namesVersion, refresh);
  }

  /** @param {import('../raftogram.js').ChannelChange[]} changes of the sidebar's watch */
  watched(changes) {
    this.#answers.watched(changes);
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    this.interactions.forget(isGone);
  }
}
