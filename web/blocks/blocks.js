// Draws one block, or one attachment.
import { t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { dayAndTime } from '../messages/message_view.js';
import { newId } from './app_dialog.js';
import { imageElement } from './images.js';
import { dateOf, drawEach, imageLink, linkNodes, unescaped, wordNodes } from './inline.js';
import { isObject, objectsOf, parseObject, rowOf, stringOf, textOf } from './json.js';
import { chartElement, hasUnknownPart, richNodes, tableElement } from './rich_text.js';
import { planElement, taskElement } from './tasks.js';
import { markdownElement, mrkdwnNodes, objectNodes, paragraph } from './texts.js';

/** @typedef {import('./json.js').Json} Json */
/**
 * @typedef {object} Context
 * @property {import('./inline.js').Budget} budget
 * @property {(block: Json, spec: Json, around: {label?: HTMLElement, about?: HTMLElement | null}) => HTMLElement | undefined} control
 *   undefined for an unknown type
 */
/** @typedef {(block: Json, context: Context) => HTMLElement} Drawer */

const COLORS = { good: 'var(--good)', warning: 'var(--wait)', danger: 'var(--bad)' };
const LEVELS = {
  info: ['info', 'var(--accent)'],
  success: ['check', COLORS.good],
  warning: ['alert', COLORS.warning],
  error: ['alert', COLORS.danger],
};
const WORD_KEYS = ['title', 'label', 'name', 'text', 'description', 'alt_text'];

const unsupported = () => paragraph([t('This part cannot be shown here.')], 'is-note block-small');

/** @type {(text: unknown, context: Context, look?: string) => HTMLElement | null} */
const textElement = (text, { budget }, look) => (textOf(text) ? paragraph(objectNodes(text, budget), look) : null);

/** @type {(spec: Json, context: Context) => HTMLElement} What cannot be used still shows its label. */
const unusable = ({ text, placeholder }, context) =>
  make('div', {}, textElement(text ?? placeholder, context), unsupported());

/** @type {(context: Context, ...rest: Parameters<Context['control']>) => HTMLElement} */
const elementOf = (context, block, spec, around) =>
  spec.type === 'image'
    ? imageElement(spec, context)
    : (context.control(block, spec, around) ?? unusable(spec, context));

/** @type {(fields: unknown, budget: Context['budget'], draw: (field: Json) => HTMLElement) => HTMLElement | null} */
const fieldsOf = (fields, budget, draw) =>
  objectsOf(fields).length > 0
    ? make('div', { class: 'block-fields' }, ...drawEach(objectsOf(fields), budget, draw))
    : null;

/** @type {Drawer} */
function section(block, context) {
  const about = make(
    'div',
    { id: newId(), class: 'block-stack' },
    textElement(block.text, context),
    fieldsOf(block.fields, context.budget, (field) => paragraph(objectNodes(field, context.budget))),
  );
  return make(
    'div',
    { class: 'block-section' },
    about,
    isObject(block.accessory) ? elementOf(context, block, block.accessory, { about }) : null,
  );
}

/** @type {Drawer} */
function input(block, context) {
  const label = make('label', { id: newId(), dir: 'auto' }, ...wordNodes(textOf(block.label), context.budget));
  const about = block.hint
    ? Object.assign(paragraph(objectNodes(block.hint, context.budget), 'block-small'), { id: newId() })
    : null;
  return make(
    'div',
    { class: 'block-input' },
    make(
      'div',
      {},
      label,
      ' ',
      block.optional === true ? make('span', { class: 'block-small' }, t('(optional)')) : null,
    ),
    elementOf(context, block, isObject(block.element) ? block.element : {}, { label, about }),
    about,
  );
}

/** @type {Drawer} */
const actions = (block, context) =>
  make(
    'div',
    { class: 'block-row' },
    ...drawEach(objectsOf(block.elements), context.budget, (spec) => elementOf(context, block, spec, {})),
  );

/** @type {(blocks: unknown, context: Context) => import('./inline.js').Piece[]} */
const nested = (blocks, context) =>
  drawEach(objectsOf(blocks), context.budget, (block) => blockElement(block, context));

/** @type {(block: Json, context: Context) => (HTMLElement | null)[]} Of a card or a container. */
const headOf = ({ title, rich_text_title: richTitle, subtitle }, context) => [
  isObject(richTitle)
    ? paragraph(richNodes(richTitle, context.budget), 'block-title')
    : textElement(title, context, 'block-title'),
  textElement(subtitle, context, 'block-small'),
];

/** @type {Drawer} */
const card = (block, context) =>
  make(
    'div',
    { class: 'block-stack block-card' },
    ...headOf(block, context),
    isObject(block.hero_image) ? imageElement(block.hero_image, context) : null,
    textElement(block.body, context),
    textElement(block.subtext, context, 'block-small'),
    objectsOf(block.actions).length > 0 ? actions({ ...block, elements: block.actions }, context) : null,
  );

/** @type {Drawer} */
function container(block, context) {
  const head = headOf(block, context);
  const children = make('div', { class: 'block-stack' }, ...nested(block.child_blocks, context));
  if (block.is_collapsible !== true) return make('div', { class: 'block-stack block-card' }, ...head, children);
  const open = block.default_collapsed === true ? null : '';
  return make('details', { class: 'block-card', open }, make('summary', {}, ...head), children);
}

/** @type {Drawer} */
function alert({ text, level }, context) {
  const [name, color] = rowOf(LEVELS, level) ?? ['info', ''];
  const element = make('div', { class: 'block-alert', role: 'note' }, icon(name), textElement(text, context));
  element.style.color = color;
  return element;
}

/** @type {Drawer} */
const video = (block, context) =>
  make(
    'div',
    {},
    imageLink(block.title_url ?? block.video_url, textOf(block.title) || t('Video')),
    textElement(block.description, context),
    textElement(
      [block.author_name, block.provider_name].map(textOf).filter(Boolean).join(' · '),
      context,
      'block-small',
    ),
  );

/** @type {(value: any, context: Context) => import('./inline.js').Piece[]} Whatever has words in an unknown block. */
function wordsIn(value, context) {
  if (value?.type === 'plain_text' || value?.type === 'mrkdwn') return [textElement(value, context) ?? ''];
  // The node finds no elements here, so none could be used.
  if (rowOf(BLOCKS, value?.type)) return [blockElement(value, { ...context, control: () => undefined })];
  if (typeof value !== 'object' || value === null) return [];
  const members = Object.entries(value).filter(([key]) => key !== 'fallback' && key !== 'confirm');
  return drawEach(members, context.budget, ([key, member]) =>
    typeof member === 'string' && WORD_KEYS.includes(key)
      ? (textElement(member, context) ?? [])
      : wordsIn(member, context),
  );
}

/** @type {Drawer} */
const unknown = (block, context) => make('div', { class: 'block-stack' }, ...wordsIn(block, context), unsupported());

/** @type {Record<string, Drawer>} */
const BLOCKS = {
  section,
  input,
  actions,
  context_actions: actions,
  card,
  container,
  alert,
  video,
  carousel: ({ elements }, context) => make('div', { class: 'block-cards' }, ...nested(elements, context)),
  header: ({ text }, { budget }) => paragraph([make('h3', {}, ...wordNodes(textOf(text), budget))]),
  divider: () => make('hr'),
  context: ({ elements }, context) =>
    make(
      'div',
      { class: 'block-row block-small' },
      ...drawEach(objectsOf(elements), context.budget, (item) =>
        item.type === 'image' ? imageElement(item, context) : paragraph(objectNodes(item, context.budget)),
      ),
    ),
  rich_text: (block, { budget }) => paragraph(richNodes(block, budget)),
  markdown: ({ text }, { budget }) => markdownElement(textOf(text), budget),
  table: (block, { budget }) => tableElement(block, budget),
  data_table: (block, { budget }) => tableElement(block, budget),
  data_visualization: (block, { budget }) => chartElement(block, budget),
  image: imageElement,
  plan: planElement,
  task_card: taskElement,
};

/** @type {Drawer} */
export const blockElement = (block, context) => (rowOf(BLOCKS, block.type) ?? unknown)(block, context);

/** @type {(blocks: unknown) => boolean} */
const hasUnknown = (blocks) =>
  objectsOf(blocks).some((block) => {
    if (block.type === 'rich_text') return hasUnknownPart(block);
    return !rowOf(BLOCKS, block.type) || hasUnknown(block.type === 'carousel' ? block.elements : block.child_blocks);
  });

/**
 * What to draw of a message's layout; null if that is only its text. Beside blocks, the text is for notifications,
 * unless it has to stand in for an unknown one.
 * @param {string} [layout]
 * @returns {{blocks: Json[], attachments: Json[]} | null}
 */
export function drawnLayout(layout) {
  const root = parseObject(layout);
  const [blocks, attachments, text] = [objectsOf(root.blocks), objectsOf(root.attachments), stringOf(root.text)];
  if (blocks.length + attachments.length === 0) return null;
  const isSaid = blocks.some((block) => textOf(block.text) === text);
  if (text && !isSaid && (blocks.length === 0 || hasUnknown(blocks)))
    blocks.unshift({ type: 'section', text: { type: root.mrkdwn === false ? 'plain_text' : 'mrkdwn', text } });
  return { blocks, attachments };
}

/** @type {Drawer} Only its link is served. */
const legacyAction = (action, context) =>
  action.url ? paragraph(linkNodes(action.url, textOf(action.text))) : unusable(action, context);

/** @type {Drawer} */
export function attachmentElement(attachment, context) {
  const { budget } = context;
  const marked = (/** @type {unknown} */ text) => (textOf(text) ? paragraph(mrkdwnNodes(textOf(text), budget)) : null);
  /** @type {(text: unknown, url?: unknown) => HTMLElement | null} */
  const title = (text, url) =>
    textOf(text)
      ? paragraph(
          url
            ? linkNodes(url, unescaped(textOf(text)), (label) => wordNodes(label, budget))
            : mrkdwnNodes(textOf(text), budget),
          'block-title',
        )
      : null;
  const [date, imageUrl] = [dateOf(attachment.ts), attachment.image_url ?? attachment.thumb_url];
  const body = make(
    'div',
    { class: 'block-stack block-attachment' },
    title(attachment.author_name, attachment.author_link),
    title(attachment.title, attachment.title_link),
    marked(attachment.text),
    fieldsOf(attachment.fields, budget, (field) =>
      make('div', { class: field.short ? null : 'is-wide' }, title(field.title), marked(field.value)),
    ),
    ...nested(attachment.blocks, context),
    imageUrl ? imageLink(imageUrl, '') : null,
    objectsOf(attachment.actions).length > 0
      ? make(
          'div',
          { class: 'block-row' },
          ...drawEach(objectsOf(attachment.actions), budget, (action) => legacyAction(action, context)),
        )
      : null,
    attachment.footer || date
      ? make(
          'div',
          { class: 'block-row block-small' },
          marked(attachment.footer),
          date && make('span', {}, dayAndTime(date.getTime())),
        )
      : null,
  );
  const isEmpty = !body.hasChildNodes() && !attachment.pretext;
  if (isEmpty || hasUnknown(attachment.blocks)) body.append(marked(attachment.fallback) ?? '');
  const hex = /^#?((?:[\da-f]{3}){1,2})$/i.exec(stringOf(attachment.color))?.[1];
  body.style.borderColor = hex ? `#${hex}` : (rowOf(COLORS, attachment.color) ?? '');
  return make('div', { class: 'block-stack' }, marked(attachment.pretext), body);
}
