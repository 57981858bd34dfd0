// What the embedded chat has in place of the web UI's modules that are listed as REPLACED in chat_element.cmake: those
// that keep a user's data in the browser, load the web UI's own files, or serve features that it lacks.
import { make } from '../lib/dom.js';
import { t } from '../languages/translate.js';

const REACTIONS = ['👍', '❤️', '😂', '🎉', '🙏'];

/** @type {import('./scope.js').Scope} The build makes it the argument of run(). */
export const scope = Reflect.get(globalThis, 'embeddedScope');

// ---- lib/storage_name.js ----

export let STORAGE_NAME = `raftogram-chat ${scope.base}`;

// ---- lib/memory.js ----

export const memory = {
  subject: '',
  name: '',
  clusterId: '',
  browserId: 'embedded',
  attempts: /** @type {string[]} */ ([]),
  ofSubject: (/** @type {string} */ name) => `${memory.subject}/${name}`,
  isOwn: (/** @type {{authorId?: string, senderId?: string}} */ { authorId, senderId }) =>
    authorId === memory.subject && !senderId,
  addOwn() {},
};

/** @type {(clusterId: string, subject: string) => void} Each account of each cluster has a database of its own. */
export function useAccount(clusterId, subject) {
  Object.assign(memory, { clusterId, subject, name: subject });
  STORAGE_NAME = `raftogram-chat ${clusterId} ${subject}`;
}

// ---- lib/download.js and lib/on_demand.js ----

/** @param {string} url */
export const download = (url) =>
  fetch(url)
    .then((response) => (response.ok ? response.text() : ''))
    .catch(() => '');

/** @param {() => unknown} load throws for a part that the chat lacks */
export const imported = async (load) => load();

/** @type {(load: () => unknown) => (use: (module: unknown) => unknown) => Promise<unknown>} */
export const onDemand = (load) => (use) => imported(load).then(use, () => {});

// ---- messages/action_list.js ----

const reactionButton = (/** @type {string} */ text) =>
  make('button', { type: 'button', 'aria-label': text, 'data-reaction': text });

export const actionBar = () =>
  make('div', { class: 'actions', role: 'group', 'aria-label': t('React') }, ...REACTIONS.map(reactionButton));

// ---- files/photo_location.js ----

// These modules have no state, so the chat can import them as the node has them.
// eslint-disable-next-line no-restricted-syntax -- they do not depend on the top-level await for the catalog
const loadFileModule = (/** @type {string} */ name) => import(new URL(`files/${name}.js`, scope.base).href);

export const loadLocationRemover = () => loadFileModule('photo_location');

/** @param {Blob} file If the module cannot be loaded, the user is asked before a photo is uploaded as it is. */
export const withoutLocation = (file) =>
  loadLocationRemover().then(
    (module) => module.withoutLocation(file, () => loadFileModule('container_cleaners')),
    () => Promise.reject(Object.assign(new Error(), { reason: 'LOCATION_KEPT' })),
  );

// ---- lib/forms.js ----

export const CALL_OPTIONS = { retry: true };

/** @type {(label: string, onclick: () => void, className?: string) => HTMLElement} */
export const button = (label, onclick, className = 'button') =>
  Object.assign(make('button', { type: 'button', class: className }, label), { onclick });

// ---- files/documents.js and voice/voice.js ----

// Text files and PDFs are downloaded. A voice message plays in a dialog, and none is recorded.
export const documentKind = () => undefined;
export const documentCard = null;
export const openAction = null;
export const closeDocument = () => {};
export const voicePlayer = null;
export const recordButton = () => make('button');

// ---- the rest ----

export const WAITING = t('Waiting for a connection…');
export const CONFUSABLES = {}; // the cluster still tells which names are shared
export class ChannelWatch {}
export const threadLinkOf = () => null; // replies are shown among the other messages
export const flagActions = () => ({});
export const flagWords = () => [];
export const isSingleKey = () => false;
export const askOnline = async () => false;
export const isOnline = () => false;
export const pollIn = () => null; // a poll is shown as its text
export const pollElement = null;
export const showVotes = null;
export const statusOf = () => undefined;
export const overrides = { thread: (/** @type {unknown} */ _, /** @type {unknown} */ summary) => summary };
export const reportObstacle = async () => '';
export const Drafts = null;
export const fromRow = (/** @type {object} */ row) => row;
export const moveFromLocalStorage = async () => {};
export const groupMention = (/** @type {string} */ groupId) => `@${groupId}`;
export const withTickets = (/** @type {Element} */ element) => element;
