// Calls an app's handlers for its commands, the presses of its buttons and its messages.
import { Status, isPassing } from '../../../web/raftogram.js';
import { Consumer, fieldsOf } from './consumer.js';
import { Lanes } from './lanes.js';
import { isLost } from './marks.js';
import { persist } from './waiting.js';

/**
 * @typedef {import('./index.js').StoredMessage} StoredMessage
 * @typedef {import('./index.js').Invocation} Invocation
 * @typedef {import('./sources.js').Reader} Reader
 */

const FAILURE_NOTICE = 'That did not work. Please try again, or tell the people who run this app.';

/** @param {any} error */
const isOutage = (error) => isPassing(error) && error.code !== Status.RESOURCE_EXHAUSTED;

/**
 * A private answer is stored in the direct channel, but its buttons are pressed where it is shown.
 * @param {Reader} reader
 * @param {string} directId
 * @param {NonNullable<StoredMessage['interaction']>} interaction
 * @returns {Promise<string>}
 */
async function originOf(reader, directId, { channelId, sequence }) {
  if (channelId !== directId || !Number(sequence)) return channelId;
  const { messages: [pressed] } = await persist(() => reader.call('ReadHistory', { channelId, beforeSequence: String(BigInt(sequence) + 1n), limit: 1 }))
    .catch((error) => {
      if (!isLost(error)) throw error;
      return { messages: [] };
    });
  return (pressed?.sequence === sequence && pressed.aboutChannelId) || channelId;
}

/**
 * @param {Reader} reader
 * @param {string} directId
 * @param {StoredMessage} message
 * @param {NonNullable<StoredMessage['interaction']>} interaction
 * @returns {Promise<[Invocation, () => Promise<unknown>]>} and the function that tells the person of a failure
 */
async function invocationOf(reader, directId, message, interaction) {
  const channelId = await originOf(reader, directId, interaction);
  const counts = { answer: 0, say: 0, update: 0 };
  let previous = Promise.resolve('');
  /** @param {string} step */
  const idOf = (step) => { // Digests may complete in any order, and messages must keep theirs.
    previous = previous.then(() => reader.replyId([reader.name, directId, message.sequence, step].join('\n')));
    return previous;
  };
  /** @param {string} step @param {any} fields @param {import('./index.js').CallOptions} [options] */
  const send = async (step, fields, options) => {
    const clientMessageId = await idOf(step);
    reader.clusterId();
    return reader.client.send({ ...fields, clientMessageId }, options);
  };
  /** @param {string} step @param {any} content @param {import('./index.js').CallOptions} [options] */
  const answer = (step, content, options) => {
    const fields = { ...fieldsOf(content), channelId: directId };
    if (channelId === directId) return send(step, fields, options);
    return send(step, { ...fields, aboutChannelId: channelId }, options).catch((error) => {
      if (error.code !== Status.PERMISSION_DENIED && error.code !== Status.NOT_FOUND) throw error;
      return send(step, fields, options); // The app is too late for that channel, and the person still gets the answer.
    });
  };
  /** @type {Invocation} */
  const invocation = {
    ...interaction,
    id: `${directId}/${message.sequence}`,
    userId: message.authorId,
    channelId,
    pressedChannelId: interaction.command ? '' : interaction.channelId,
    answer: async (content, options) => answer(`answer ${++counts.answer}`, content, options),
    say: (content, options) => send(`say ${++counts.say}`, { ...fieldsOf(content), channelId }, options),
    async update(content, options) {
      if (interaction.command) throw new TypeError('update() is for presses: a command has no message');
      const target = { channelId: interaction.channelId, kind: 'EDIT', targetSequence: interaction.sequence };
      return send(`update ${++counts.update}`, { ...fieldsOf(content), ...target }, options);
    },
  };
  return [invocation, () => answer('failure', FAILURE_NOTICE, { signal: reader.signal })];
}

/**
 * @param {import('./consumer.js').Host} host
 * @param {import('./index.js').App} app
 */
export async function serve(host, { commands, onPress, onMessage, onError = (error) => console.error(error), timeoutMs, signal }) {
  const runs = new Map(Object.entries(commands ?? {}).map(([name, { run }]) => [name, run]));
  for (const [name, run] of runs) if (typeof run !== 'function') throw new TypeError(`the command ${name} needs a function in run`);
  /** @type {Reader} */
  let reader;

  /** @param {unknown} error @param {Invocation | import('./index.js').Delivery} about */
  async function report(error, about) {
    try {
      await onError(error, about);
    } catch (second) {
      reader.fail(second);
    }
  }

  /**
   * Returns false if the handler has failed while the app stops. Its message then comes again.
   * @template {Invocation | import('./index.js').Delivery} T
   * @param {(subject: T) => unknown} handler
   * @param {T} subject
   * @param {() => Promise<unknown>} [notify]
   */
  async function attempt(handler, subject, notify) {
    try {
      await handler(subject);
      return true;
    } catch (error) {
      if (reader.signal.aborted) return false;
      await report(error, subject);
    }
    if (notify) {
      await persist(() => notify().catch((error) => {
        if (isOutage(error)) throw error;
        return report(error, subject);
      }));
    }
    return !reader.signal.aborted;
  }

  /** @param {string} directId @param {StoredMessage} message */
  async function handle(directId, message) {
    const { interaction } = message;
    if (!interaction) return !onMessage || attempt(onMessage, reader.delivery({ channelId: directId }, message));
    const { command, actionId } = interaction;
    const missing = () => { throw new Error(`the app has no handler for ${command ? `/${command}` : `the button ${actionId}`}`); };
    return attempt((command ? runs.get(command) : onPress) ?? missing, ...await invocationOf(reader, directId, message, interaction));
  }

  const consumer = new Consumer(host, { inbox: true, direct: true, timeoutMs, signal }, async (opened) => {
    reader = opened;
    if (commands) {
      const list = Object.entries(commands).map(([name, { hint, description }]) => ({ name, hint, description }));
      await persist(() => reader.call('SetCommands', { commands: list })); // They are its own, so a repeat undoes nothing.
    }
    return { lanes: new Lanes(reader, handle), readsInbox: Boolean(onMessage) };
  });
  for await (const delivery of consumer) if (onMessage && !await attempt(onMessage, delivery)) break;
  consumer.throwIfEnded();
}
