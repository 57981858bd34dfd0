// Draws one block, or one attachment.
import { t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { dayAndTime } from '../messages/message_view.js';
import { newId } from './app_dialog.js';
import { dateOf, drawEach, imageLink, linkNodes, unescaped, wordNodes } from './inline.js';
import { isObject, objectsOf, rowOf, stringOf, textOf } from './json.js';
import { richNodes, tableElement } from './rich_text.js';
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

const unsupported = () => paragraph([t('This part cannot be shown here.')], 'is-note block-small');

/** @param {Json} image */
const imageOf = (image) => imageLink(image.image_url ?? image.slack_file?.url, textOf(image.title) || image.alt_text);

/** @type {(context: Context, ...rest: Parameters<Context['control']>) => HTMLElement} */
const elementOf = ({ control }, block, spec, around) =>
  spec.type === 'image' ? imageOf(spec) : (control(block, spec, around) ?? unsupported());

/** @type {(fields: unknown, budget: Context['budget'], draw: (field: Json) => HTMLElement) => HTMLElement | null} */
const fieldsOf = (fields, budget, draw) =>
  objectsOf(fields).length > 0
    ? make('div', { class: 'block-fields' }, ...drawEach(objectsOf(fields), budget, draw))
    : null;

/** @type {Drawer} */
function section(block, context) {
  const textElement = (/** @type {unknown} */ text) => paragraph(objectNodes(text, context.budget));
  const about = make(
    'div',
    { id: newId(), class: 'block-stack' },
    block.text ? textElement(block.text) : null,
    fieldsOf(block.fields, context.budget, textElement),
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

/** @type {Record<string, Drawer>} */
const BLOCKS = {
  section,
  input,
  actions,
  context_actions: actions,
  header: ({ text }, { budget }) => paragraph([make('h3', {}, ...wordNodes(textOf(text), budget))]),
  divider: () => make('hr'),
  context: ({ elements }, { budget }) =>
    make(
      'div',
      { class: 'block-row block-small' },
      ...drawEach(objectsOf(elements), budget, (item) =>
        item.type === 'image' ? imageOf(item) : paragraph(objectNodes(item, budget)),
      ),
    ),
  rich_text: (block, { budget }) => paragraph(richNodes(block, budget)),
  markdown: ({ text }, { budget }) => markdownElement(textOf(text), budget),
  table: (block, { budget }) => tableElement(block, budget),
  image: imageOf,
  plan: planElement,
  task_card: taskElement,
  video: (block) => imageLink(block.title_url ?? block.video_url, textOf(block.title) || t('Video')),
};

/** @type {Drawer} */
export const blockElement = (block, context) => (rowOf(BLOCKS, block.type) ?? unsupported)(block, context);

/** @param {Json} action Only its link is served. */
const legacyAction = ({ url, text }) => (url ? paragraph(linkNodes(url, textOf(text))) : unsupported());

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
    ...drawEach(objectsOf(attachment.blocks), budget, (block) => blockElement(block, context)),
    imageUrl ? imageLink(imageUrl, '') : null,
    objectsOf(attachment.actions).length > 0
      ? make('div', { class: 'block-row' }, ...drawEach(objectsOf(attachment.actions), budget, legacyAction))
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
  if (!body.hasChildNodes() && !attachment.pretext) body.append(marked(attachment.fallback) ?? '');
  const hex = /^#?((?:[\da-f]{3}){1,2})$/i.exec(stringOf(attachment.color))?.[1];
  body.style.borderColor = hex ? `#${hex}` : (rowOf(COLORS, attachment.color) ?? '');
  return make('div', { class: 'block-stack' }, marked(attachment.pretext), body);
}
