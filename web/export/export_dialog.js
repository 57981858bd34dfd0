// Saves a thread, or some days of a conversation, as a Markdown file.
import { Collector, MESSAGES_MAX } from './collector.js';
import { commonMarkOf } from './commonmark.js';
import { openDialog } from '../lib/dialog.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { saveBlob } from '../files/file_saves.js';
import { describe, field, form } from '../lib/forms.js';
import { dayOf, fileNameOf, markdownOf } from './markdown_file.js';
import { catalog } from '../markup/emoji.js';
import { bodyOf } from './message_body.js';
import { excerptNodes } from '../markup/excerpt.js';
import { forwardedExcerpts } from '../messages/link_previews.js';
import { markdownUrl } from '../messages/message_links.js';
import { mentionText, nameText } from '../people/names.js';
import { authorOf } from '../lib/story.js';
import { sleep } from '../client/timing.js';
import { DAY_MS } from '../lib/times.js';
import { numberText, sentences, t, tn } from '../languages/translate.js';

/**
 * @typedef {object} Subject
 * @property {import('../raftogram.js').Client} client
 * @property {string} channelId
 * @property {string} title of the conversation
 * @property {number} [root] of a thread; without one, the dialog asks for days
 */
/** @typedef {{entries: import('./collector.js').Entry[], scope: string, suffix: string}} Selection */

const DAYS_AT_FIRST = 30;
const NAMES_AT_ONCE = 100;
const SLICE_MS = 30; // of drawing, after which the page may respond to the user

function daysChoice() {
  const today = dayOf(new Date());
  /** @type {(id: string, value: string) => HTMLInputElement} */
  const dayField = (id, value) => make('input', { id, type: 'date', required: '', max: today, value });
  const first = dayField('markdown-first', dayOf(new Date(Date.now() - (DAYS_AT_FIRST - 1) * DAY_MS)));
  const last = dayField('markdown-last', today);
  return {
    element: make('div', { class: 'field-pair' }, field(t('First day'), first), field(t('Last day'), last)),
    /** @type {(collector: Collector) => Promise<Selection>} */
    async read(collector) {
      const days = { first: first.value, last: last.value };
      if (days.last < days.first) throw new Error(t('The last day is before the first.'));
      const end = new Date(`${days.last}T00:00`);
      end.setHours(24); // not every day has 24 hours
      return {
        entries: await collector.range(new Date(`${days.first}T00:00`).getTime(), end.getTime()),
        scope: t('The messages from {first} to {last}.', days),
        suffix: `${days.first}-${days.last}`,
      };
    },
  };
}

/** @param {number} root */
const threadChoice = (root) => ({
  element: null,
  /** @type {(collector: Collector) => Promise<Selection>} */
  read: async (collector) => ({ entries: await collector.thread(root), scope: t('One thread.'), suffix: `${root}` }),
});

/** @type {(entries: Selection['entries'], signal: AbortSignal) => Promise<Map<string, string>>} Display names are not unique. */
async function namesIn(entries, signal) {
  const all = entries.flatMap(({ message, editorId, reactions }) => [
    authorOf(message),
    message.senderId ?? '',
    editorId,
    ...(message.mentioned?.userIds ?? []),
    ...reactions.flatMap(({ people }) => people.map(({ authorId }) => authorId)),
  ]);
  const userIds = [...new Set(all)].filter(Boolean);
  const names = new Map();
  while (userIds.length > 0 && !signal.aborted) {
    const batch = userIds.splice(0, NAMES_AT_ONCE);
    await Promise.all(batch.map((userId) => directory.load(userId)));
    for (const userId of batch) {
      const [name, id] = [nameText(userId), ` (@${userId})`];
      names.set(userId, directory.account(userId) && name !== userId && !name.includes(id) ? name + id : name);
    }
  }
  return names;
}

/**
 * @param {Selection['entries']} entries
 * @param {import('./markdown_file.js').Context} context
 * @param {AbortSignal} signal
 */
async function withBodies(entries, context, signal) {
  await catalog.load();
  const written = [];
  let pauseAtMs = performance.now() + SLICE_MS;
  for (const entry of entries) {
    const { element, reactions } = bodyOf(entry, context);
    for (const runs of directory.client ? await forwardedExcerpts(directory.client, entry.message.text) : [])
      element.append(make('blockquote', {}, ...excerptNodes(runs)));
    // An app's blocks name people who are not among the message's mentions.
    const mentions = [...element.querySelectorAll('[data-mention]')];
    const idOf = (/** @type {Element} */ mention) => mention.getAttribute('data-mention') ?? '';
    await Promise.all(mentions.map((mention) => directory.load(idOf(mention), Infinity)));
    for (const mention of mentions) setText(mention, mentionText(idOf(mention)));
    written.push({ ...entry, reactions, body: commonMarkOf(element) });
    if (performance.now() < pauseAtMs) continue;
    await sleep(0);
    if (signal.aborted) break;
    pauseAtMs = performance.now() + SLICE_MS;
  }
  return written;
}

/** @param {Subject} subject */
export function openExport({ client, channelId, title, root }) {
  if (document.getElementById('markdown-dialog')) return;
  const controller = new AbortController();
  const { signal } = controller;
  const choice = root ? threadChoice(root) : daysChoice();
  const progress = make('p', { id: 'markdown-progress', class: 'part-note', role: 'status' });
  /** @param {number} count */
  const onProgress = (count) => setText(progress, t('Messages read: {count}', { count: numberText(count) }));
  const save = async () => {
    onProgress(0);
    const { entries, scope, suffix } = await choice.read(new Collector({ client, channelId, signal, onProgress }));
    if (entries.every(({ isDeleted }) => isDeleted)) throw new Error(t('There are no messages to save.'));
    const names = await namesIn(entries, signal);
    const nameOf = (/** @type {string} */ userId) => names.get(userId) ?? nameText(userId);
    const context = { nameOf, urlOf: markdownUrl };
    const written = await withBodies(entries, context, signal);
    if (signal.aborted) return;
    const text = markdownOf({ title, scope, channelId, entries: written, root }, context);
    saveBlob(new Blob([text], { type: 'text/markdown;charset=utf-8' }), fileNameOf(title, suffix));
    dialog.close();
  };
  const action = () =>
    save().catch((error) => {
      setText(progress, '');
      throw new Error(sentences(t('Nothing was saved.'), describe(error)));
    });
  const element = form({ id: 'markdown-form', submit: t('Save'), action }, choice.element);
  const note = sentences(
    root ? t('This saves the thread as a text file.') : t('This saves some days of the conversation as a text file.'),
    tn(
      'It can hold {count} message, with links to the files.',
      'It can hold {count} messages, with links to the files.',
      MESSAGES_MAX,
    ),
  );
  const dialog = openDialog(
    'markdown-dialog',
    t('Save as Markdown'),
    make('p', { class: 'part-note' }, note),
    element,
    progress,
  );
  dialog.addEventListener('close', () => controller.abort());
}
