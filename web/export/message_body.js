// Draws a message for a saved file, with the chat's own code. Polls, controls and images become what can be read of them.
import { attachmentElement, blockElement, drawnLayout } from '../blocks/blocks.js';
import { lineOf, linkNodes } from '../blocks/inline.js';
import { objectsOf } from '../blocks/json.js';
import { make } from '../lib/dom.js';
import { targetOf } from '../markup/links.js';
import { labelledLink } from '../markup/markdown.js';
import { withTickets } from '../markup/tickets.js';
import { aliasElement } from '../messages/alias.js';
import { contentIn } from '../messages/content.js';
import { textNodes } from '../messages/message_view.js';
import { NUMBERS, tallyOf } from '../polls/polls.js';
import { commaList, t, tn } from '../languages/translate.js';

/** @typedef {import('../blocks/json.js').Json} Json */
/** @typedef {import('./collector.js').Entry} Entry */

const ELEMENTS_MAX = 8000; // of one message, as in blocks/surface.js

/** @type {(text: string, message: Entry['message']) => HTMLElement} */
const textElement = (text, { mentioned }) => withTickets(make('div', {}, ...textNodes(text, '', { mentioned })));

/** @type {(label: string, url?: unknown) => HTMLElement} */
const controlElement = (label, url) => make('span', {}, '[', ...(url ? linkNodes(url, label) : [label]), '] ');

/** @param {import('../raftogram.js').LinkPreview} preview */
function previewElement({ url, title, description = '' }) {
  const target = targetOf(url);
  if (!target) return '';
  const link = labelledLink({ href: target.href, host: target.host, isMisleading: false }, [title || target.host]);
  return make('blockquote', {}, link, `\n${description}`);
}

/** @type {import('../blocks/blocks.js').Context['control']} Its label, or else what it holds or offers. */
function control(_, spec) {
  const words = [spec.text, spec.initial_option?.text, spec.initial_value, spec.placeholder].map(lineOf).find(Boolean);
  const label = words ?? commaList(objectsOf(spec.options).map(({ text }) => lineOf(text)));
  return label ? controlElement(label, spec.url) : make('span');
}

/** @type {(layout: Record<string, Json[]>, urlOf: (fragment: string) => string) => HTMLElement} */
function layoutElement({ blocks, attachments }, urlOf) {
  const context = { budget: { left: ELEMENTS_MAX }, control };
  const element = make(
    'div',
    {},
    ...blocks.map((block) => blockElement(block, context)),
    ...attachments.map((attachment) => attachmentElement(attachment, context)),
    context.budget.left < 0 ? make('p', {}, t('The rest is too long to show.')) : null,
  );
  for (const image of element.querySelectorAll('[data-file-id]'))
    image.replaceWith(
      make('p', {}, make('a', { href: urlOf(`#file=${image.getAttribute('data-file-id')}`) }, image.textContent)),
    );
  return element;
}

/**
 * @param {Entry} entry
 * @param {import('./markdown_file.js').Context} context
 * @returns {{element: HTMLElement, reactions: Entry['reactions']}} `reactions` are those that are no votes
 */
export function bodyOf(entry, { nameOf, urlOf }) {
  const { message } = entry;
  const { text, note, poll, buttons, linkPreviews } = contentIn(message);
  const layout = drawnLayout(message.layout);
  const element = make('div', {}, aliasElement(message));
  let { reactions } = entry;
  if (poll) {
    const { voters, others, isOutdated } = tallyOf(poll.options.length, entry);
    const options = poll.options.map((option, i) => {
      const line = textElement(`${NUMBERS[i]} ${option}`, message);
      const names = voters[i].length > 0 ? ` (${commaList(voters[i].map(nameOf))})` : '';
      line.append(` · ${tn('{count} vote', '{count} votes', voters[i].length)}${names}`);
      return make('li', {}, line);
    });
    element.append(
      textElement(poll.question, message),
      make('ul', {}, ...options),
      make('p', {}, t('Several choices are allowed.')),
    );
    if (isOutdated) element.append(t('Changed after people had voted'));
    reactions = others;
  } else if (layout) {
    element.append(layoutElement(layout, urlOf));
  } else if (!entry.isDeleted) {
    element.append(note || textElement(text, message));
  }
  element.append(
    ...linkPreviews.map(previewElement),
    make('div', {}, ...buttons.map(({ label }) => controlElement(label))),
  );
  return { element, reactions };
}
