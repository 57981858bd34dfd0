// The private answers that bots have given the user. They are messages of direct channels, which are read when the
// sidebar's watch reports a change: there is no subscription for a bot, and no call for one that has not answered.
import { isPassing } from '../raftogram.js';
import { directory } from '../people/directory.js';
import { isGuest } from '../guests/guests.js';
import { memory } from '../lib/memory.js';
import { Story, isPlain } from '../lib/story.js';
import { DAY_MS } from '../lib/times.js';
import { afterChange } from '../store/effects.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/**
 * @typedef {object} Answer
 * @property {string} channelId the direct channel
 * @property {string} shownIn
 * @property {number} cause the sequence of the interaction before it; 0: none is known
 * @property {StoredMessage} message as it was stored
 * @property {Story} story
 */
/**
 * @typedef {object} Feed what is known of one direct channel
 * @property {string} channelId
 * @property {number} unixMs of its last message
 * @property {number} last its last sequence
 * @property {number} read the last sequence that was read; 0: nothing yet
 * @property {Map<number, Answer>} answers oldest first
 * @property {Story} story
 * @property {number} cause
 * @property {string} pressedIn the channel that showed the private answer whose button was pressed last
 */

const FEEDS_MAX = 10; // the conversations that were active last
const ANSWERS_MAX = 50; // of each
const PAGE = 200;
const AGE_MAX_MS = 7 * DAY_MS;
const RETRY_MS = 2000;

export class Answers {
  #client;
  #onRead;
  /** @type {Map<string, Feed>} */
  #feeds = new Map();
  /** @type {Map<string, import('../raftogram.js').Channel>} direct channels by the other member, until that account is known */
  #undecided = new Map();
  #isReading = false;

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {(channelId: string, messages: StoredMessage[]) => void} onRead
   */
  constructor(client, onRead) {
    this.#client = client;
    this.#onRead = onRead;
    afterChange(
      () => directory.version,
      () => this.#followBots(),
    );
  }

  /** @param {string} channelId */
  shownIn(channelId) {
    return [...this.#feeds.values()]
      .flatMap(({ answers }) => [...answers.values()])
      .filter(
        (answer) =>
          answer.shownIn === channelId && answer.channelId !== channelId && !answer.story.isDeleted(answer.message),
      );
  }

  /**
   * Whether a private answer has followed this interaction.
   * @param {{channelId: string, sequence: number}} stored
   */
  follows({ channelId, sequence }) {
    return [...(this.#feeds.get(channelId)?.answers.values() ?? [])].some(({ cause }) => cause === sequence);
  }

  /** @param {import('../raftogram.js').ChannelChange[]} changes */
  watched(changes) {
    for (const change of changes) {
      if (change.isGone) continue;
      const { channel } = change;
      const others = channel.isDirect ? channel.memberIds.filter((userId) => userId !== memory.subject) : [];
      if (others.length !== 1 || Number(channel.lastUnixMs ?? 0) < Date.now() - AGE_MAX_MS) continue;
      this.#undecided.set(others[0], channel);
      directory.refresh(others[0], Infinity);
    }
    this.#followBots();
  }

  #followBots() {
    for (const [userId, channel] of this.#undecided) {
      const account = directory.account(userId);
      const isOfBot = account?.isBot || isGuest(); // a guest is not told who is a bot
      if (isOfBot || (account && directory.account(memory.subject))) this.#undecided.delete(userId);
      if (isOfBot) this.#note(channel);
    }
    const oldest = [...this.#feeds.values()].sort((a, b) => b.unixMs - a.unixMs).slice(FEEDS_MAX);
    for (const { channelId } of oldest) this.#feeds.delete(channelId);
    this.#readAll();
  }

  /** @param {import('../raftogram.js').Channel} channel */
  #note({ channelId, firstSequence, lastSequence, lastUnixMs }) {
    const unixMs = Number(lastUnixMs);
    const feed = this.#feeds.get(channelId) ?? {
      channelId,
      unixMs,
      last: 0,
      read: 0,
      answers: new Map(),
      story: new Story(),
      cause: 0,
      pressedIn: '',
    };
    this.#feeds.set(channelId, Object.assign(feed, { unixMs, last: Number(lastSequence) }));
    for (const sequence of feed.answers.keys()) {
      if (sequence >= Number(firstSequence)) break;
      feed.answers.delete(sequence);
      this.#onRead(channelId, []);
    }
  }

  /** One call at a time. The feeds take turns, so that a busy bot delays no other. */
  async #readAll() {
    if (this.#isReading) return;
    this.#isReading = true;
    const due = () => [...this.#feeds.values()].filter(({ read, last }) => read < last);
    for (let feeds = due(); feeds.length > 0; feeds = due()) for (const feed of feeds) await this.#read(feed);
    this.#isReading = false;
  }

  /** @param {Feed} feed */
  async #read(feed) {
    const { channelId, read, last } = feed;
    const isAfresh = read === 0 || last - read > PAGE;
    const cursor = isAfresh ? { beforeSequence: last + 1 } : { afterSequence: read };
    try {
      const { messages } = await this.#client.call(
        'ReadHistory',
        { channelId, ...cursor, limit: PAGE, encoding: 'text' },
        { retry: true },
      );
      if (isAfresh) feed.answers.clear(); // their edits or deletions may be in the gap
      for (const message of messages) take(feed, message);
      feed.read = Number(messages.at(-1)?.sequence ?? last);
      feed.story.trim(() => new Set(feed.answers.keys()));
      this.#onRead(channelId, messages);
    } catch (/** @type {any} */ error) {
      if (error.reason === 'CURSOR_TRIMMED' && !isAfresh) feed.read = 0;
      else if (isPassing(error)) await sleep(RETRY_MS);
      else this.#feeds.delete(channelId);
      this.#onRead(channelId, []);
    }
  }
}

/**
 * @param {Feed} feed
 * @param {StoredMessage} message
 */
function take(feed, message) {
  const { channelId, answers, story } = feed;
  const { interaction, aboutChannelId } = message;
  if (interaction) {
    feed.cause = Number(message.sequence);
    feed.pressedIn = (interaction.channelId === channelId && answers.get(Number(interaction.sequence))?.shownIn) || '';
  } else if (!isPlain(message)) {
    if (message.kind !== 'REACTION' && answers.has(Number(message.targetSequence))) story.take(message, new Set());
  } else if (aboutChannelId && Number(message.timestampUnixMs) >= Date.now() - AGE_MAX_MS) {
    // To the bot, a press on a private answer happens in the direct channel. The user looks for its answer beside the button.
    const shownIn = (aboutChannelId === channelId && feed.pressedIn) || aboutChannelId;
    answers.set(Number(message.sequence), { channelId, shownIn, cause: feed.cause, message, story });
    if (answers.size > ANSWERS_MAX) answers.delete(Math.min(...answers.keys()));
  }
}
