// The commands of the message box. This file is part of the first load: a command must never be taken for a message
// because a module is missing.
import { confirmed } from '../lib/confirm.js';
import { TOPIC_BYTES_MAX } from '../lib/format.js';
import { isGuest } from '../guests/guests.js';
import { onDemand } from '../lib/on_demand.js';
import { hasCalls, hasMeetings, meetingText } from '../organization/calls.js';
import { pollText } from '../polls/polls.js';
import { isComplete, typedPoll } from '../polls/typed_poll.js';
import { nameText } from '../people/names.js';
import { STATUS_BYTES_MAX, statusOf } from '../people/status.js';
import { make } from '../lib/dom.js';
import { excerptNodes } from '../markup/excerpt.js';
import { excerptOf } from '../messages/excerpts.js';
import { cut } from '../lib/text.js';
import { CommandLookUps, mentionAt, typedMentions } from './typed_mentions.js';
import { actions } from '../store/actions.js';
import { openDirect } from '../people/new_directs.js';
import { QUEUED } from '../lib/connection.js';
import { EXPECTED_MS, MEMBERS_WARNING } from '../lib/held_calls.js';
import { language, sentences, t, tn } from '../languages/translate.js';

/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../accounts/login.js').Login} login
 * @property {import('../channels/channels.js').Channels} channels
 * @property {import('../channels/details.js').Details} details
 * @property {import('../search/search_controls.js').SearchControls} search
 * @property {import('../apps/bot_commands.js').BotCommands} [bots]
 * @property {(message: {channelId: string, text: string}) => boolean} send
 * @property {(channelId: string) => void} goTo
 * @property {(channelId: string) => void} enterCall
 * @property {() => void} onProfileChange
 * @property {typeof import('../scheduled/scheduled.js').withScheduler} withScheduler
 */
/** @typedef {Parts & {channelId: string, thread: number, isStillOpen: () => boolean, post: (text: string) => void}} Context */
/**
 * A command has either `write` or `run`. Both throw an error for explain().
 * @typedef {object} Command
 * @property {string} name
 * @property {string} takes what must follow the name; empty if nothing may
 * @property {string} about
 * @property {string} [botId] of a bot's command, whose `takes` is only a hint
 * @property {boolean} [mayBeBare] `takes` is optional
 * @property {boolean} [needsLogin]
 * @property {boolean} [yieldsToApp] its name is not reserved, so an app may have it
 * @property {() => boolean} [isOffered] among the suggestions
 * @property {boolean} [isNotForGuests]
 * @property {boolean} [isOfChannel] in a thread, it could be taken for a command about the thread
 * @property {(rest: string) => string} [write] returns the message to send
 * @property {(rest: string, context: Context) => Promise<string | false>} [run] resolves to what to tell the user, or to
 *   false if they have cancelled
 */

// A slash and a word, unless they begin a path or a file name. The slash may be mistyped, as in "/ dm", "//dm" and "\dm".
const COMMAND = /^[\s\p{Cf}]*([/／]+ *|\\)([\p{L}\d][\p{L}\p{N}_-]*)(?![\p{L}\p{N}_/-]|\.[\p{L}\p{N}]):?/u;
const NEXT_RECIPIENT = /^[ \t,&]*(?:and +)?(?=[@＠][\p{L}\p{N}])/u;
const RECIPIENTS_MAX = 8; // as in OpenDirect
const QUOTED_MAX = 200; // characters

/** @param {string[]} userIds */
const listOf = (userIds) => new Intl.ListFormat(language).format(userIds.map(nameText));

/** @param {import('./typed_mentions.js').Mention} mention */
function userIdOf({ typed, userId, candidates = [] }) {
  if (userId) return userId;
  throw new Error(
    candidates.length > 0
      ? t('It is not clear who {name} is. Type @ and choose from the list.', { name: typed })
      : t('No account is called {name}.', { name: typed }),
  );
}

/**
 * The people with whom a text begins, and what follows them. A colon ends the list.
 * @param {string} written begins with a sign
 */
async function recipientsIn(written) {
  const userIds = new Set();
  let rest = written;
  for (let between = /^/.exec(rest); between; between = NEXT_RECIPIENT.exec(rest)) {
    const mention = await mentionAt(rest, between[0].length, new CommandLookUps());
    if (userIds.size > 0 && !mention.userId && !mention.candidates) break; // "@here" or "@5pm" begins the message
    rest = rest.slice(mention.at + mention.typed.length);
    // "@Bob Smith" is not for bob, who is Bob Baker.
    const isOtherName = !mention.isName && mention.typed.slice(1) !== mention.userId && /^ \p{Lu}/u.test(rest);
    userIds.add(
      userIdOf(
        isOtherName && mention.userId ? { ...mention, userId: undefined, candidates: [mention.userId] } : mention,
      ),
    );
    if (userIds.size > RECIPIENTS_MAX) {
      throw new Error(
        tn(
          'A direct message can go to {count} person at most. Create a private channel instead.',
          'A direct message can go to {count} people at most. Create a private channel instead.',
          RECIPIENTS_MAX,
        ),
      );
    }
  }
  return { userIds: [...userIds], text: rest.replace(/^[,:]?\s*/, '') };
}

/** @type {NonNullable<Command['run']>} */
async function sendDirect(rest, { client, channels, send, goTo, isStillOpen }) {
  if (!/^[@＠]\S/.test(rest)) throw new Error(t('Name the person first, as in /dm @ann Hello.'));
  const { userIds, text } = await recipientsIn(rest);
  // "/dm @ann @bob is late again" may be about Bob, and not for him.
  if (
    userIds.length > 1 &&
    text &&
    !(await confirmed({
      title: t('Send to {names}?', { names: listOf(userIds) }),
      quote: make('span', {}, ...excerptNodes(excerptOf(text, { length: QUOTED_MAX, isUnsent: true }))),
      text: t('They will all read it, in one conversation. To write only to {name}, put a colon after that name.', {
        name: nameText(userIds[0]),
      }),
      action: t('Send to all'),
    }))
  )
    return false;
  const channelId = await openDirect({ client, channels }, userIds);
  if (text && !send({ channelId, text })) throw new Error(t('Too many messages are waiting to be sent.'));
  if (isStillOpen()) goTo(channelId);
  return '';
}

/** @type {NonNullable<Command['run']>} */
async function invite(rest, { channels, details, channelId }) {
  const typedAtMs = Date.now(); // the look-up may wait for a connection
  const mentions = await typedMentions(rest, new CommandLookUps());
  const others = mentions.reduceRight((left, { at, typed }) => left.slice(0, at) + left.slice(at + typed.length), rest);
  if (!/^([\s,]|and)*$/.test(others) || mentions.length === 0)
    throw new Error(t('Name only people, as in /invite @ann @bob.'));
  const userIds = [...new Set(mentions.map(userIdOf))];
  const names = listOf(userIds);
  const exposes = channels.isPrivate(channelId) && !channels.get(channelId)?.isDirect;
  const text = sentences(
    exposes && t('They will be able to read this private channel.'),
    Date.now() - typedAtMs >= EXPECTED_MS && MEMBERS_WARNING,
  );
  const isAgreed = () => !text || confirmed({ title: t('Add {names}?', { names }), text, action: t('Add') });
  const outcome = await details.invite(channelId, userIds, isAgreed);
  if (outcome !== 'stored') return outcome && QUEUED;
  return userIds.length > 1
    ? t('{names} are members of this channel.', { names })
    : t('{name} is a member of this channel.', { name: names }); // some may have been before
}

/** @type {(text: string, bytesMax: number) => string} A node would refuse it in English. */
function within(text, bytesMax) {
  if (cut(text, { bytesMax }) === text) return text;
  throw new Error(
    tn('This is too long: use at most {count} byte.', 'This is too long: use at most {count} bytes.', bytesMax, {
      count: bytesMax,
    }),
  );
}

/** @type {NonNullable<Command['run']>} */
async function setStatus(rest, { login, onProfileChange }) {
  const text = rest.toLowerCase() === 'clear' ? '' : within(rest, STATUS_BYTES_MAX);
  const before = statusOf(login.subject);
  const quiet = before?.isQuiet ? { isQuiet: true, untilUnixMs: before.untilUnixMs } : {};
  await actions.submit('status', login.subject, { text, ...quiet });
  onProfileChange();
  return text ? t('Your status is set. “/status clear” removes it.') : t('Your status is removed.');
}

const withDnd = onDemand(() => import('../people/dnd.js'));

/** @type {NonNullable<Command['run']>} */
async function pauseNotices(rest, { login, onProfileChange }) {
  /** @type {Promise<string> | false} */
  let outcome = false;
  await withDnd(({ runDnd }) => {
    outcome = runDnd(rest, login.subject).finally(onProfileChange);
  });
  return outcome;
}

const withPollDialog = onDemand(() => import('../polls/poll_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

/** @type {NonNullable<Command['run']>} */
async function postPoll(rest, { post }) {
  const poll = typedPoll(rest);
  /** @type {Promise<string> | string} */
  let asked = isComplete(poll) ? pollText(poll) : '';
  if (!asked)
    await withPollDialog(({ askForPoll }) => {
      asked = askForPoll(poll);
    });
  const text = await asked;
  if (text) post(text);
  return false; // posting empties the box
}

/** @type {Command[]} */
export const COMMANDS = [
  { name: 'dm', takes: t('@person message'), about: t('Send a direct message'), needsLogin: true, run: sendDirect },
  { name: 'msg', takes: t('@person message'), about: t('The same as /dm'), needsLogin: true, run: sendDirect },
  {
    name: 'me',
    takes: t('action|what follows a command'),
    about: t('Say what you are doing'),
    write(rest) {
      if (rest.includes('\n')) throw new Error(t('An action has only one line.'));
      return `/me ${rest}`;
    },
  },
  {
    name: 'topic',
    takes: t('text|what follows a command'),
    about: t('Set the topic of this conversation'),
    isOfChannel: true,
    run: (rest, { details, channelId }) =>
      details
        .setTopic(channelId, within(rest, TOPIC_BYTES_MAX))
        .then((isStored) => (isStored ? t('The topic is set.') : QUEUED)),
  },
  {
    name: 'invite',
    takes: t('@person'),
    about: t('Add people to this channel'),
    needsLogin: true,
    isOfChannel: true,
    isNotForGuests: true,
    run: invite,
  },
  {
    name: 'leave',
    takes: '',
    about: t('Leave this conversation'),
    needsLogin: true,
    isOfChannel: true,
    run: async (_, { details, channelId }) => (await details.leave(channelId)) && '',
  },
  {
    name: 'mute',
    takes: '',
    about: t('Mute or unmute this conversation'),
    isOfChannel: true,
    run: async (_, { details, channelId }) =>
      details.toggleMute(channelId) ? t('Muted. Type /mute again to unmute.') : t('No longer muted.'),
  },
  {
    name: 'status',
    takes: t('text|what follows a command'),
    about: t('Set your status, or “clear” it|“clear” is typed, and stays English'),
    needsLogin: true,
    run: setStatus,
  },
  {
    name: 'dnd',
    takes: '30m | 2h | off', // not translated: typed syntax
    about: t('Pause your notifications'),
    needsLogin: true,
    yieldsToApp: true,
    run: pauseNotices,
  },
  {
    name: 'search',
    takes: t('words|what follows a command'),
    about: t('Search messages'),
    mayBeBare: true,
    async run(rest, { search }) {
      if (rest) await search.open(rest);
      else search.ask();
      if (rest && !search.panel) throw new Error(t('Search could not be loaded.'));
      return '';
    },
  },
  {
    name: 'remind',
    takes: 'me in 20 minutes to …', // not translated: typed syntax
    about: t('Set a reminder'),
    mayBeBare: true,
    needsLogin: true,
    yieldsToApp: true,
    run: (rest, { withScheduler }) => withScheduler((scheduler) => scheduler.remind(rest)),
  },
  {
    name: 'poll',
    takes: t('"question" "option" "option"'),
    about: t('Ask a question, and let people vote'),
    mayBeBare: true,
    yieldsToApp: true,
    run: postPoll,
  },
  {
    name: 'call',
    takes: t('text|what follows a command'),
    about: t('Start or join a call'),
    mayBeBare: true,
    yieldsToApp: true,
    isOffered: () => hasCalls() || hasMeetings(),
    async run(rest, { client, post, channelId, enterCall }) {
      if (!hasCalls()) {
        post(await meetingText(client, rest));
        return false;
      }
      if (rest) post(rest);
      enterCall(channelId);
      return rest ? false : '';
    },
  },
  {
    name: 'shrug',
    takes: t('message|what follows a command'),
    about: t('Add {emoticon}', { emoticon: '¯\\_(ツ)_/¯' }),
    mayBeBare: true,
    write: (rest) => `${rest} ¯\\_(ツ)_/¯`.trimStart(),
  },
];

/** @type {Map<string, Command>} by name, as far as they are loaded */
export const botCommands = new Map();

/** @param {Command} command */
export const isTaken = ({ name, yieldsToApp }) => yieldsToApp && botCommands.has(name);

/**
 * Whether it takes the list of bots' commands to know what a text is. Theirs may begin with a digit.
 * @param {string} text
 */
export function mayBeOfBot(text) {
  const [, slash, name] = COMMAND.exec(text) ?? [];
  return /^[/／]$/.test(slash ?? '') && !commandNamed(name);
}

/** @param {string} typed */
function commandNamed(typed) {
  const name = typed.normalize('NFKC').toLowerCase();
  return COMMANDS.find((row) => row.name === name && !isTaken(row)) ?? botCommands.get(name);
}

/**
 * Returns null for a message. `command` is undefined if there is none of that name.
 * @param {string} text
 */
export function commandIn(text) {
  const found = COMMAND.exec(text);
  if (!found) return null;
  const [begin, slash, name] = found;
  const isMistyped = !/^[/／]$/.test(slash);
  const command = commandNamed(name);
  if (!command && (isMistyped || /^\d/.test(name))) return null;
  return { typed: slash + name, command: isMistyped ? undefined : command, rest: text.slice(begin.length).trim() };
}

/**
 * Why a command cannot be used here, as the end of a sentence; empty if it can.
 * @param {Command} command
 * @param {{isLoggedIn: boolean, isInThread: boolean, hasFiles: boolean}} place
 */
export function obstacleOf({ needsLogin, isNotForGuests, isOfChannel, run }, { isLoggedIn, isInThread, hasFiles }) {
  if (needsLogin && !isLoggedIn) return t('It needs a login, and this chat has none.');
  if (isNotForGuests && isGuest()) return t('Guests cannot use it.');
  if (isOfChannel && isInThread) return t('It is about the whole conversation, so close the thread first.');
  return run && hasFiles ? t('It cannot take files. Remove them first.') : '';
}

/**
 * What is wrong with the text after a command's name; empty if nothing is.
 * @param {Command} command
 * @param {string} rest
 */
export function misuseOf({ name, takes, botId, mayBeBare }, rest) {
  if (botId) return '';
  if (!takes) return rest ? t('Nothing may follow it.') : '';
  return rest || mayBeBare ? '' : t('Type it as “{usage}”.', { usage: `/${name} ${takes}` });
}
