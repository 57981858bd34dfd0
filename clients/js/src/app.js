// Calls an app's handlers for its interactions and its messages.
import { Status, isPassing } from '../../../web/raftogram.js';
import { jsonOf } from './arguments.js';
import { Consumer, fieldsOf } from './consumer.js';
import { encoded } from './encoding.js';
import { Lanes } from './lanes.js';
import { isLost } from './marks.js';
import { Steps } from './steps.js';
import { persist } from './waiting.js';

/**
 * @typedef {import('./index.js').StoredMessage} StoredMessage
 * @typedef {import('./index.js').Invocation} Invocation
 * @typedef {import('./sources.js').Reader} Reader
 */

const FAILURE_NOTICE = 'That did not work. Please try again, or tell the people who run this app.';
// The person waits for the app after these types, and is told of a failure. "" is a command or a press.
const AWAITED_TYPES = ['', 'element', 'message_shortcut', 'shortcut', 'view_submission'];
// ReadInteraction has more about these.
const READABLE_TYPES = ['home_opened', 'message_shortcut', 'view_closed', 'view_element', 'view_submission'];

/** @param {any} error */
const isOutage = (error) => isPassing(error) && error.code !== Status.RESOURCE_EXHAUSTED;

/**
 * A private answer is stored in the direct channel, but its buttons are pressed where it is shown.
 * @param {Reader} reader
 * @param {string} directId
 * @param {NonNullable<StoredMessage['interaction']>} interaction
 * @returns {Promise<[string, string | undefined]>} the channel, and the root of the thread
 */
async function originOf(reader, directId, { channelId, sequence, threadSequence }) {
  if (channelId !== directId || !Number(sequence)) return [channelId || directId, threadSequence];
  const {
    messages: [pressed],
  } = await persist(() =>
    reader.call('ReadHistory', { channelId, beforeSequence: String(BigInt(sequence) + 1n), limit: 1 }),
  ).catch((error) => {
    if (!isLost(error)) throw error;
    return { messages: [] };
  });
  return pressed?.sequence === sequence && pressed.aboutChannelId
    ? [pressed.aboutChannelId, pressed.aboutThreadSequence]
    : [channelId, threadSequence];
}

/**
 * Adds `values`, `view` and `message`. Returns false if they are gone.
 * @param {Reader} reader
 * @param {{channelId: string, sequence: string}} trigger
 * @param {Invocation} invocation
 */
async function load(reader, trigger, invocation) {
  if (!READABLE_TYPES.includes(invocation.type)) return true;
  const found = await persist(() => reader.call('ReadInteraction', trigger)).catch((error) => {
    if (error.reason !== 'TARGET_NOT_FOUND') throw error;
  });
  if (!found) return false;
  invocation.values = JSON.parse(found.values || '{}');
  delete invocation.values[''];
  if (found.view?.viewId) invocation.view = found.view;
  if (Number(found.message?.sequence)) invocation.message = encoded(found.message, 'text');
  return true;
}

/**
 * @param {Reader} reader
 * @param {string} directId
 * @param {StoredMessage} message
 * @param {NonNullable<StoredMessage['interaction']>} interaction
 * @returns {Promise<[Invocation, () => Promise<unknown>]>} and the function that tells the person of a failure
 */
async function invocationOf(reader, directId, message, interaction) {
  const [channelId, threadSequence] = await originOf(reader, directId, interaction);
  const inThread = threadSequence && { targetSequence: threadSequence, inThread: true };
  const { type = '', command } = interaction;
  const details = JSON.parse(interaction.details || '{}');
  const isPress = type ? type === 'element' : !command;
  const steps = {
    answer: new Steps(),
    say: new Steps(),
    update: new Steps({ replaces: true }),
    view: new Steps({ replaces: true }),
  };
  let previous = Promise.resolve('');
  /** @param {string} step */
  const idOf = (step) => {
    // Digests may complete in any order, and messages must keep theirs.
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
    const place =
      channelId === directId ? inThread : { aboutChannelId: channelId, aboutThreadSequence: threadSequence };
    if (!place) return send(step, fields, options);
    return send(step, { ...fields, ...place }, options).catch((error) => {
      if (error.code !== Status.PERMISSION_DENIED && error.code !== Status.NOT_FOUND) throw error;
      return send(step, fields, options); // The app is too late for that channel, and the person still gets the answer.
    });
  };
  /** @param {any} operation @param {import('./index.js').Json} [content] @param {import('./index.js').CallOptions} [options] */
  const setView = (operation, content, options) =>
    steps.view.take({ operation, content }, async (number, fields) => {
      const given = { [operation === 'REJECT' ? 'errors' : 'content']: jsonOf(fields.content) };
      const request = {
        operation,
        trigger: { channelId: directId, sequence: message.sequence },
        requestId: await idOf(`view ${number}`),
      };
      reader.clusterId();
      return (await reader.client.call('SetView', { ...request, ...given }, options)).view;
    });
  /** @type {Invocation} */
  const invocation = {
    ...interaction,
    id: `${directId}/${message.sequence}`,
    userId: message.authorId,
    channelId,
    threadSequence,
    type,
    details,
    values: details.values ?? {},
    pressedChannelId: isPress ? interaction.channelId : '',
    openModal: (view, options) => setView('OPEN', view, options),
    respond: setView,
    answer: (content, options) =>
      steps.answer.take(fieldsOf(content), (number, fields) => answer(`answer ${number}`, fields, options)),
    say: (content, options) =>
      steps.say.take(fieldsOf(content), (number, fields) =>
        send(`say ${number}`, { ...inThread, ...fields, channelId }, options),
      ),
    async update(content, options) {
      if (!isPress) throw new TypeError('update() is for presses and elements: nothing else has a message of the app');
      const target = { channelId: interaction.channelId, kind: 'EDIT', targetSequence: interaction.sequence };
      return steps.update.take(fieldsOf(content), (number, fields) =>
        send(`update ${number}`, { ...fields, ...target }, options),
      );
    },
  };
  return [invocation, () => answer('failure', FAILURE_NOTICE, { signal: reader.signal })];
}

/**
 * @param {import('./consumer.js').Host} host
 * @param {import('./index.js').App} app
 */
export async function serve(
  host,
  { commands, on = {}, onPress, onMessage, onError = (error) => console.error(error), timeoutMs, signal },
) {
  const runs = new Map(Object.entries(commands ?? {}).map(([name, { run }]) => [name, run]));
  for (const [name, run] of runs)
    if (typeof run !== 'function') throw new TypeError(`the command ${name} needs a function in run`);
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
      await persist(() =>
        notify().catch((error) => {
          if (isOutage(error)) throw error;
          return report(error, subject);
        }),
      );
    }
    return !reader.signal.aborted;
  }

  /** @param {string} directId @param {StoredMessage} message */
  async function handle(directId, message) {
    const { interaction } = message;
    if (!interaction) return !onMessage || attempt(onMessage, reader.delivery({ channelId: directId }, message));
    const { command, actionId, type = '' } = interaction;
    const [handler, what] = type
      ? [on[type], type]
      : command
        ? [runs.get(command), `/${command}`]
        : [onPress, `the button ${actionId}`];
    const isAwaited = AWAITED_TYPES.includes(type);
    if (!handler && !isAwaited) return true;
    const [invocation, notify] = await invocationOf(reader, directId, message, interaction);
    return attempt(
      async () => {
        if (!handler) throw new Error(`the app has no handler for ${what}`);
        if (await load(reader, { channelId: directId, sequence: message.sequence }, invocation))
          await handler(invocation);
      },
      invocation,
      isAwaited ? notify : undefined,
    );
  }

  const consumer = new Consumer(host, { inbox: true, direct: true, timeoutMs, signal }, async (opened) => {
    reader = opened;
    if (commands) {
      const list = Object.entries(commands).map(([name, { hint, description }]) => ({ name, hint, description }));
      await persist(() => reader.call('SetCommands', { commands: list })); // They are its own, so a repeat undoes nothing.
    }
    return { lanes: new Lanes(reader, handle), readsInbox: Boolean(onMessage) };
  });
  for await (const delivery of consumer) if (onMessage && !(await attempt(onMessage, delivery))) break;
  consumer.throwIfEnded();
}
