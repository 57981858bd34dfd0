// What can be done with a message, as one list for its bar of buttons, its keys, its menu and the sheet of a phone.
import { icon, make } from '../lib/dom.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} May what the user is allowed to do, and where
 * @property {boolean} answer
 * @property {boolean} post
 * @property {boolean} edit
 * @property {boolean} delete
 * @property {boolean} shortcut
 * @property {boolean} isInThread
 * @property {boolean} hasThreads without them, a reply is a message in the channel that quotes another
 * @property {string | false | null} pin its label
 * @property {string | null} save its label
 */
/** @typedef {{action: string, label?: string, key?: string}} Action one with a `key` is in the bar; action_sheet.js names the others */

export const QUICK_REACTIONS = ['👍', '❤️', '😂', '🎉', '👀'];
const BAR_REACTIONS_MAX = 3;

/** @type {Map<string, HTMLElement>} to be copied, which is faster than to make them */
const bars = new Map();
/** @type {WeakMap<Node, Action[]>} */
const listOfBar = new WeakMap();

/** @type {(may: May, hasVersions: boolean) => Action[]} */
function listActions(may, hasVersions) {
  const inChannel = !may.isInThread;
  const repliesInThread = may.answer && may.hasThreads;
  /** @type {[isOffered: unknown, action: string, label?: string, key?: string][]} */
  const rows = [
    [may.answer, 'react', t('React'), '+'],
    [inChannel && repliesInThread, 'thread', t('Reply in thread'), 'R'],
    [inChannel && repliesInThread && may.post, 'quote'],
    [inChannel && !repliesInThread && may.post, 'reply', t('Reply|verb'), 'R'],
    [inChannel && !repliesInThread, 'thread', t('Open the thread'), 'T'],
    [may.edit, 'edit'],
    [hasVersions, 'versions'],
    [true, 'forward'],
    [true, 'copy'],
    [may.save, 'remind'],
    [may.save, 'save', may.save || ''],
    [may.pin, 'pin', may.pin || ''],
    [may.shortcut, 'shortcut'],
    [inChannel, 'unread'],
    [may.delete, 'delete'],
  ];
  return rows.filter(([isOffered]) => isOffered).map(([, action, label, key]) => ({ action, label, key }));
}

/** @type {(label: string, attributes: object, sign?: Element) => HTMLElement} */
const barButton = (label, attributes, sign) =>
  make('button', { type: 'button', tabindex: '-1', 'aria-label': label, ...attributes }, sign);

/** @type {(action: string, label: string, key?: string) => HTMLElement} */
const actionButton = (action, label, key) =>
  barButton(
    label,
    {
      'data-action': action,
      title: key ? `${label} (${key})` : label,
      'aria-haspopup': ['react', 'more'].includes(action) ? 'dialog' : null,
    },
    icon(action),
  );

/** @type {(list: Action[], mayReact: boolean) => HTMLElement} The style sheet draws the reactions. */
const makeBar = (list, mayReact) =>
  make(
    'div',
    { class: 'actions', role: 'group', 'aria-label': t('Actions') },
    ...QUICK_REACTIONS.slice(0, mayReact ? BAR_REACTIONS_MAX : 0).map((text) =>
      barButton(text, { 'data-reaction': text }),
    ),
    ...list.filter(({ key }) => key).map(({ action, label = '', key }) => actionButton(action, label, key)),
    actionButton('more', t('More actions')),
  );

/** @type {(key: string, may: May, hasVersions: boolean) => Node} `key` stands for the other two. */
export function actionBar(key, may, hasVersions) {
  let model = bars.get(key);
  if (!model) {
    const list = listActions(may, hasVersions);
    model = makeBar(list, may.answer);
    bars.set(key, model);
    listOfBar.set(model, list);
  }
  const bar = model.cloneNode(true);
  listOfBar.set(bar, listOfBar.get(model) ?? []);
  return bar;
}

/** @type {(message: Element) => Action[]} */
export const actionsOn = (message) => listOfBar.get(message.querySelector(':scope > .actions') ?? message) ?? [];
