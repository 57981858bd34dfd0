// Sends the commands and presses of this tab, and follows whether their bots respond. A response is anything that the
// bot then writes, edits or deletes, in the same channel or in its direct channel with the user, or else its
// acknowledgement, which the cluster has to be asked for.
import { newClientMessageId } from '../raftogram.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { messageBox } from '../messages/message_rows.js';
import { authorOf } from '../lib/story.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {{channelId: string, sequence: string}} Trigger where an interaction is stored */
/**
 * @typedef {object} Interaction
 * @property {string} key is the same for a repeat
 * @property {string} botId
 * @property {string} channelId the channel that shows it; a private answer is stored in another one
 * @property {string} command as it was typed; empty for a press
 * @property {number} thread the one that was open; 0: none
 * @property {number} after the channel's last sequence that is known to be no response; -1: not known
 * @property {number} unixMs
 * @property {string} clientMessageId
 * @property {'sending' | 'failed' | 'waiting' | 'silent' | 'answered'} state
 * @property {boolean} isAnsweredInChannel perhaps before the call has returned
 * @property {any} [error]
 * @property {{channelId: string, sequence: number}} [stored]
 */

export const SILENCE_MS = 5000;
const CHECKS_MS = [1500, SILENCE_MS, 10000, 20000, 40000, 80000, 160000]; // after the call, while there is no response
const RETRY_MS = 10 * 60000; // a later repeat of a failed call is meant as a new one
const KEPT_MAX = 100;
const SCANNED_MAX = 200; // messages that came while the channel was not open

/**
 * @param {string} channelId where the message is stored
 * @param {string} sequence
 */
export const messageKey = (channelId, sequence) => JSON.stringify(['press', channelId, sequence]);

export class Interactions {
  #client;
  #timeline;
  #onChange;
  /** @type {Interaction[]} oldest first */
  #all = [];
  /** @type {Map<string, number>} by direct channel: the last sequence that its bot has written */
  #lastAnswers = new Map();
  /** @type {string | null} the channel whose messages arrive */
  #live = null;
  /** @type {(trigger: Trigger, channelId: string) => void} the bot may respond with a modal */
  onStored = () => {};

  /**
   * @param {import('./apps.js').Parts} parts
   * @param {() => void} onChange
   */
  constructor({ client, timeline }, onChange) {
    this.#client = client;
    this.#timeline = timeline;
    this.#onChange = onChange;
    timeline.addEventListener('messages', (event) =>
      this.#saw(timeline.channelId, /** @type {CustomEvent} */ (event).detail),
    );
    timeline.addEventListener('change', () => this.#followChannel());
  }

  get all() {
    return this.#all;
  }

  /** @param {string} prefix of its key */
  lastOf(prefix) {
    return this.#all.findLast(({ key }) => key.startsWith(prefix));
  }

  /**
   * Rejects if the command is not known to be stored.
   * @param {{botId: string, channelId: string, thread: number, name: string, text: string}} command
   */
  async run({ botId, channelId, thread, name, text }) {
    const key = JSON.stringify(['run', channelId, thread, name, text]);
    const interaction = this.#begin({ key, botId, channelId, thread, command: `/${name} ${text}`.trimEnd() });
    await this.#send(interaction, (clientMessageId) =>
      this.#client.call(
        'RunCommand',
        { channelId, name, text, clientMessageId, threadSequence: thread || undefined },
        CALL_OPTIONS,
      ),
    );
    if (interaction.state === 'failed') throw interaction.error;
    if (channelId === this.#timeline.channelId && !thread) this.#timeline.toEnd();
  }

  /**
   * @param {import('./buttons.js').Place} place
   * @param {StoredMessage} message
   * @param {string} actionId
   */
  press({ channelId, shownIn = channelId }, { sequence, authorId }, actionId) {
    this.act(
      { key: messageKey(channelId, sequence) + actionId, botId: authorId, channelId: shownIn },
      (clientMessageId) =>
        this.#client.call('PressButton', { channelId, sequence, actionId, clientMessageId }, CALL_OPTIONS),
    );
  }

  /**
   * Resolves to whether it is known to be stored.
   * @param {Pick<Interaction, 'key' | 'botId' | 'channelId'>} what
   * @param {(clientMessageId: string) => Promise<Trigger>} call
   */
  async act(what, call) {
    const interaction = this.#begin({
      ...what,
      command: '',
      thread: what.channelId === this.#live ? messageBox.thread : 0,
    });
    await this.#send(interaction, call);
    return interaction.state !== 'failed';
  }

  /** @param {(interaction: Interaction) => boolean} isAnswered by a view */
  answer(isAnswered) {
    for (const interaction of this.#all) interaction.isAnsweredInChannel ||= isAnswered(interaction);
    this.#settle();
  }

  /**
   * @param {string} channelId a direct channel with a bot
   * @param {StoredMessage[]} messages
   */
  sawDirect(channelId, messages) {
    const last = messages.findLast(({ authorId }) => authorId !== memory.subject);
    if (!last) return;
    this.#lastAnswers.delete(channelId);
    this.#lastAnswers.set(channelId, Number(last.sequence));
    if (this.#lastAnswers.size > KEPT_MAX) this.#lastAnswers.delete(this.#lastAnswers.keys().next().value ?? '');
    this.#settle();
  }

  /** @param {Interaction} interaction */
  dismiss(interaction) {
    interaction.state = 'answered';
    this.#onChange();
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    this.#all = this.#all.filter(({ channelId }) => !isGone(channelId));
  }

  /** @param {Pick<Interaction, 'key' | 'botId' | 'channelId' | 'command' | 'thread'>} what */
  #begin(what) {
    const failed = this.#all.find(
      ({ key, state, unixMs }) => key === what.key && state === 'failed' && Date.now() - unixMs < RETRY_MS,
    );
    const isOpen = what.channelId === this.#live;
    /** @type {Interaction} */
    const interaction = {
      clientMessageId: `${memory.browserId}-${newClientMessageId()}`,
      after: isOpen ? this.#timeline.latest : -1,
      isAnsweredInChannel: false,
      ...failed,
      ...what,
      unixMs: Date.now(),
      state: 'sending',
    };
    this.#all = [...this.#all.filter((other) => other !== failed).slice(1 - KEPT_MAX), interaction];
    return interaction;
  }

  /**
   * @param {Interaction} interaction
   * @param {(clientMessageId: string) => Promise<Trigger>} call
   */
  async #send(interaction, call) {
    this.#onChange();
    try {
      const { channelId, sequence } = await call(interaction.clientMessageId);
      Object.assign(interaction, { state: 'waiting', stored: { channelId, sequence: Number(sequence) } });
      this.onStored({ channelId, sequence }, interaction.channelId);
      for (const ms of CHECKS_MS) setTimeout(() => this.#check(interaction, ms), ms);
    } catch (error) {
      Object.assign(interaction, { state: 'failed', error });
    }
    this.#settle();
  }

  /**
   * @param {Interaction} interaction
   * @param {number} ms since it was stored
   */
  async #check(interaction, ms) {
    if (!this.#unansweredIn(interaction.channelId).includes(interaction)) return;
    const asked = await this.#client
      .call('GetInteraction', { ...interaction.stored }, { timeoutMs: SILENCE_MS })
      .catch(() => null);
    if (asked?.isAcknowledged) interaction.state = 'answered';
    if (ms === SILENCE_MS && interaction.state === 'waiting' && interaction.channelId !== this.#live)
      await this.#scan(interaction.channelId);
    if (ms >= SILENCE_MS && interaction.state === 'waiting') interaction.state = 'silent';
    this.#onChange();
  }

  #settle() {
    for (const interaction of this.#all) {
      const { stored, isAnsweredInChannel } = interaction;
      if (stored && (isAnsweredInChannel || (this.#lastAnswers.get(stored.channelId) ?? 0) > stored.sequence))
        interaction.state = 'answered';
    }
    this.#onChange();
  }

  /** @param {string | null} channelId */
  #unansweredIn(channelId) {
    return this.#all.filter((other) => other.channelId === channelId && other.state !== 'answered');
  }

  /**
   * @param {string | null} channelId
   * @param {StoredMessage[]} messages
   */
  #saw(channelId, messages) {
    const unanswered = this.#unansweredIn(channelId);
    for (const interaction of unanswered) {
      interaction.isAnsweredInChannel ||= messages.some(
        (message) =>
          authorOf(message) === interaction.botId &&
          (interaction.after >= 0
            ? Number(message.sequence) > interaction.after
            : Number(message.timestampUnixMs) >= interaction.unixMs),
      );
    }
    if (unanswered.length > 0) this.#settle();
  }

  #followChannel() {
    const live = this.#timeline.isLive ? this.#timeline.channelId : null;
    if (live === this.#live) return;
    this.#live = live;
    if (live !== null) this.#scan(live);
  }

  /**
   * Looks for responses that came while the channel was not open.
   * @param {string} channelId
   */
  async #scan(channelId) {
    const first = this.#unansweredIn(channelId).find(({ stored }) => stored);
    if (!first) return;
    const from = first.after >= 0 ? { afterSequence: first.after } : { fromTimeUnixMs: first.unixMs };
    // After a failure, the next visit tries again.
    const page = await this.#client
      .call('ReadHistory', { channelId, ...from, limit: SCANNED_MAX }, CALL_OPTIONS)
      .catch(() => null);
    this.#saw(channelId, page?.messages ?? []);
  }
}
