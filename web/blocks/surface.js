// The blocks of one message or view, with what the user has entered. An update leaves unchanged blocks in the document.
// In the others, an element with the same ids keeps its entry and the focus.
import { allowPaging } from './paging.js';
import { t } from '../languages/translate.js';
import { make, setText } from '../lib/dom.js';
import { placeFocus } from '../lib/typing_focus.js';
import { catalog } from '../markup/emoji.js';
import { isEqual } from '../store/effects.js';
import { confirmedForApp, newId } from './app_dialog.js';
import { attachmentElement, blockElement } from './blocks.js';
import { CONTROLS } from './controls.js';
import { lineOf } from './inline.js';
import { isObject, objectsOf, rowOf, stringOf } from './json.js';
import { paragraph } from './texts.js';

/** @typedef {import('./json.js').Json} Json */
/** @typedef {{blockId: string, actionId: string, values: string}} Use */
/**
 * @typedef {object} Entry An interactive element as it is drawn.
 * @property {string} key
 * @property {string} blockId
 * @property {string} actionId
 * @property {Json} block
 * @property {Json} spec
 * @property {import('./controls.js').Control} control
 * @property {HTMLElement} node
 * @property {HTMLElement} error
 * @property {string[]} initial
 * @property {string[]} agreed to which a denied `confirm` or a failed call returns
 */
/** @typedef {{source: string, node: HTMLElement, entries: Entry[], cost: number}} Drawn */
/**
 * @typedef {object} Owner
 * @property {string} botId
 * @property {string} channelId
 * @property {(use: Use, entry: Entry) => Promise<boolean>} send resolves to whether it was stored
 * @property {(entry: Entry) => boolean} [isPending] the app has yet to respond to its last use
 */

const ELEMENTS_MAX = 8000;
const FOCUSABLE = 'input:not([hidden]), select, textarea, button'; // not translated: a selector

/** @param {Entry} entry */
const stateOf = ({ control }) => control.get?.() ?? [];

/** @param {Entry} entry */
const isChanged = (entry) => !isEqual(stateOf(entry), entry.initial);

/** @param {Json} block */
const isRequired = (block) => block.type === 'input' && block.optional !== true;

/** @param {Json} block */
const isDispatched = (block) => block.type !== 'input' || block.dispatch_action === true;

/** @type {(entry?: Entry) => any[]} */
const focusablesOf = (entry) => [...(entry?.node.querySelectorAll(FOCUSABLE) ?? [])];

/** @type {(entry: Entry, text: string) => boolean} Returns whether there is one. */
function showError({ error, control }, text) {
  setText(error, text);
  error.hidden = text === '';
  if (control.field) control.field.ariaInvalid = text ? 'true' : null;
  return text !== '';
}

/** @type {(entry: Entry, around: Parameters<import('./blocks.js').Context['control']>[2]) => void} */
function nameEntry({ control: { node, field, name }, block, spec, error }, { label, about }) {
  (field ?? node).setAttribute('aria-describedby', `${about?.id ?? ''} ${error.id}`.trim());
  if (!field) return;
  field.id = newId();
  if (isRequired(block) && field.role !== 'group') field.ariaRequired = 'true';
  if (label && !field.role) label.setAttribute('for', field.id);
  else if (label || (about && !spec.placeholder)) field.setAttribute('aria-labelledby', (label ?? about)?.id ?? '');
  else field.ariaLabel = lineOf(spec.placeholder) || (name ?? '');
}

export class Surface {
  /** @type {HTMLFieldSetElement} */
  element = make('fieldset', { class: 'blocks block-stack', role: 'none' });
  #owner;
  /** @type {Json} */
  #root = {};
  /** @type {Drawn[]} */
  #drawn = [];
  /** @type {Map<string, Entry>} */
  #entries = new Map();
  #id = newId();
  #rest = paragraph([t('The rest is too long to show.')], 'is-note');

  /** @param {Owner} owner */
  constructor(owner) {
    this.#owner = owner;
  }

  /** Whether the user has changed an input. */
  get isDirty() {
    return [...this.#entries.values()].some((entry) => entry.block.type === 'input' && isChanged(entry));
  }

  /** @param {Json} root has `blocks` and `attachments` */
  show(root) {
    const restoreFocus = this.#noteFocus();
    this.#root = root;
    const before = this.#drawn;
    this.#drawn = this.#draw(root);
    this.#entries = new Map(this.#drawn.flatMap(({ entries }) => entries).map((entry) => [entry.key, entry]));
    if (this.#drawn.some(({ source }, i) => source !== before[i]?.source)) {
      const buttons = [...this.#entries.values()].filter(({ spec }) => spec.type === 'button');
      allowPaging(
        this.#id,
        buttons.map(({ control }) => control.node),
      );
    }
    const nodes = new Set(this.#drawn.map(({ node }) => node));
    for (const child of [...this.element.children]) if (!nodes.has(/** @type {HTMLElement} */ (child))) child.remove();
    let next = this.element.firstChild;
    for (const node of nodes) {
      if (node === next) next = node.nextSibling;
      else this.element.insertBefore(node, next);
    }
    restoreFocus();
    if (this.#drawn.some(({ source }) => source[0] === '?'))
      catalog.load().then((isLoaded) => isLoaded && this.show(this.#root));
  }

  /** Marks the buttons that wait for the app. `disabled` would drop the focus. */
  refresh() {
    for (const entry of this.#entries.values())
      if (entry.spec.type === 'button')
        entry.control.node.ariaDisabled = this.#owner.isPending?.(entry) ? 'true' : null;
  }

  /** Returns false if there is no field to begin with. */
  focus() {
    const entries = [...this.#entries.values()].filter(({ control }) => control.field);
    const [field] = focusablesOf(
      entries.find(({ spec }) => spec.focus_on_load) ?? entries.find(({ block }) => block.type === 'input'),
    );
    field?.focus({ preventScroll: !entries.some(({ spec }) => spec.focus_on_load) });
    return Boolean(field);
  }

  /** Shows what is missing or invalid, and returns whether nothing is. */
  validate() {
    return !this.#showErrors(
      (entry) =>
        entry.control.problem?.() ||
        (entry.control.field && isRequired(entry.block) && stateOf(entry).length === 0
          ? t('This field is required.')
          : ''),
    );
  }

  /** @param {Json} errors the app's, by block. Returns those that no element can show. */
  reject(errors) {
    this.#showErrors(({ blockId }) => lineOf(rowOf(errors, blockId)));
    const shown = new Set([...this.#entries.values()].map(({ blockId }) => blockId));
    return Object.keys(errors)
      .filter((blockId) => !shown.has(blockId))
      .map((blockId) => lineOf(errors[blockId]));
  }

  /** @type {(used?: Entry, value?: string | null) => string} As UseElement and UseView take them. */
  values(used, value) {
    const values = Object.create(null);
    for (const entry of this.#entries.values()) {
      const {
        blockId,
        actionId,
        control: { field, isMultiple },
      } = entry;
      if (field || entry === used)
        (values[blockId] ??= Object.create(null))[actionId] = !field
          ? value
          : isMultiple
            ? stateOf(entry)
            : (stateOf(entry)[0] ?? null);
    }
    return JSON.stringify(values);
  }

  /** @param {(entry: Entry) => string} errorOf */
  #showErrors(errorOf) {
    const [first] = [...this.#entries.values()].filter((entry) => showError(entry, errorOf(entry)));
    focusablesOf(first)[0]?.focus();
    first?.node.parentElement?.scrollIntoView({ block: 'nearest' });
    return Boolean(first);
  }

  /** @param {Json} root */
  #draw(root) {
    const unused = new Map(this.#drawn.map((drawn) => [drawn.source, drawn]));
    const budget = { left: ELEMENTS_MAX };
    const blocks = objectsOf(root.blocks);
    /** @type {Drawn[]} */
    const all = [];
    for (const [i, json] of [...blocks, ...objectsOf(root.attachments)].entries()) {
      const text = JSON.stringify([i < blocks.length, json]);
      // An option can hold only text, so it is drawn again once the emoji have loaded.
      const source =
        catalog.groups.size === 0 && /:[a-z+][\w+-]*:/.test(text) && /"(options|placeholder)"/.test(text)
          ? `?${text}`
          : text;
      const { left } = budget;
      /** @type {Entry[]} */
      const entries = [];
      /** @type {import('./blocks.js').Context['control']} */
      const control = (block, spec, around) => {
        const entry = this.#entryOf(block, spec, budget);
        if (!entry) return undefined;
        nameEntry(entry, around);
        entries.push(entry);
        return entry.node;
      };
      const drawn = unused.get(source) ?? {
        source,
        entries,
        node: (i < blocks.length ? blockElement : attachmentElement)(json, { budget, control }),
        cost: 1 + left - budget.left,
      };
      unused.delete(source);
      all.push(drawn);
      budget.left = left - drawn.cost;
      if (budget.left < 0) return [...all, { source: '', node: this.#rest, entries: [], cost: 0 }];
    }
    return all;
  }

  /** @type {(block: Json, spec: Json, budget: import('./inline.js').Budget) => Entry | undefined} */
  #entryOf(block, spec, budget) {
    const [blockId, actionId] = [stringOf(block.block_id), stringOf(spec.action_id)];
    const key = JSON.stringify([blockId, actionId, spec.type]);
    const control = rowOf(CONTROLS, spec.type)?.(spec, {
      budget,
      channelId: this.#owner.channelId,
      isDispatched: isDispatched(block),
      commit: (pressed) => this.#commit(key, pressed),
    });
    if (!control) return undefined;
    control.set?.(control.initial ?? []);
    const initial = control.get?.() ?? [];
    const error = make('p', { id: newId(), class: 'block-error', role: 'alert', dir: 'auto', hidden: '' });
    const node = make(
      'div',
      { class: 'block-control' },
      control.node,
      control.note ? make('p', { class: 'block-small' }, control.note) : null,
      error,
    );
    const entry = { key, blockId, actionId, block, spec, control, node, error, initial, agreed: initial };
    const before = this.#entries.get(key);
    // Outside an input, a new initial value is the app's response to the choice.
    if (before && isChanged(before) && (block.type === 'input' || isEqual(before.initial, initial))) {
      control.set?.(stateOf(before));
      entry.agreed = before.agreed;
    }
    node.addEventListener('input', () => showError(entry, ''));
    return entry;
  }

  /** @type {(key: string, pressed?: {value: string | null, href?: string}) => Promise<boolean>} */
  async #commit(key, pressed) {
    const asked = this.#entries.get(key);
    if (!asked || (asked.control.node.ariaDisabled && !pressed?.href)) return false;
    const { block, spec, control } = asked;
    if (isDispatched(block) && showError(asked, control.problem?.() ?? '')) return false;
    const isAgreed = !isObject(spec.confirm) || (await confirmedForApp(this.#owner.botId, spec.confirm));
    const entry = this.#entries.get(key);
    if (!entry) return false;
    if (!isEqual([entry.spec.value, entry.spec.confirm], [spec.value, spec.confirm]))
      return !showError(entry, t('The app has changed this meanwhile. Nothing was sent.'));
    if (isAgreed && pressed?.href) window.open(pressed.href, '_blank', 'noopener,noreferrer');
    const { blockId, actionId } = entry;
    const state = stateOf(entry);
    const isDone =
      isAgreed &&
      (!isDispatched(block) ||
        (await this.#owner.send({ blockId, actionId, values: this.values(entry, pressed?.value) }, entry)));
    if (isDone) entry.agreed = state;
    else if (!spec.type.endsWith('_input')) entry.control.set?.(entry.agreed);
    return isDone;
  }

  #noteFocus() {
    const active = /** @type {HTMLInputElement} */ (document.activeElement);
    if (!this.element.contains(active)) return () => {};
    const entry = [...this.#entries.values()].find(({ node }) => node.contains(active));
    const index = focusablesOf(entry).indexOf(active);
    const { selectionStart, selectionEnd, scrollTop } = active;
    return () => {
      if (document.activeElement === active) return;
      const fields = focusablesOf(this.#entries.get(entry?.key ?? ''));
      const field = fields[index] ?? fields[0];
      placeFocus(field ?? this.element.closest('[tabindex]'));
      if (typeof field?.selectionStart === 'number') Object.assign(field, { selectionStart, selectionEnd, scrollTop });
    };
  }
}
