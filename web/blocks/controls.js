// The interactive elements by type, and those of them that are pressed.
import { t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { makeMenu, showMenu } from '../lib/menu.js';
import { lineOf, targetOf } from './inline.js';
import { datePicker, momentPicker, textInput, timePicker } from './inputs.js';
import { objectsOf, rowOf, stringOf, textOf } from './json.js';
import { channelSelect, conversationSelect, optionGroup, staticSelect, userSelect } from './selects.js';
import { objectNodes } from './texts.js';

/** @typedef {import('./json.js').Json} Json */
/**
 * @typedef {object} Control One with a state has `field`, `initial`, `get` and `set`. A state is always a list.
 * @property {HTMLElement} node
 * @property {HTMLElement} [field] what the label names
 * @property {string} [name] for a field without a label or a placeholder
 * @property {string} [note]
 * @property {boolean} [isMultiple]
 * @property {string[]} [initial]
 * @property {() => string[]} [get]
 * @property {(values: string[]) => void} [set]
 * @property {() => string} [problem] why what was entered is invalid
 */
/**
 * @typedef {object} Slot What a control gets from its surface.
 * @property {import('./inline.js').Budget} budget
 * @property {string} channelId the conversation in which it has appeared
 * @property {boolean} isDispatched the app hears of each use
 * @property {(pressed?: {value: string | null, href?: string}) => Promise<boolean>} commit asks `confirm`, and tells the app
 */
/** @typedef {(spec: Json, slot: Slot) => Control} Maker */

const MENU_ITEMS_MAX = 100;

/** @type {(spec: Json, slot: Slot, look: string) => HTMLElement} One with a URL shows its host, as a link does. */
function pressable({ text, value, url, accessibility_label: spoken }, { budget, commit }, look) {
  const href = targetOf(url)?.href;
  const element = button('', () => commit({ value: typeof value === 'string' ? value : null, href }), look);
  element.append(make('bdi', {}, ...objectNodes({ text: textOf(text) || t('Button'), emoji: text?.emoji }, budget)));
  if (href) element.append(' ', make('span', { class: 'link-host' }, new URL(href).host));
  if (lineOf(spoken)) element.title = lineOf(spoken); // its name stays what voice control can see
  return element;
}

/** @type {(label: string, sign: Node, action: () => unknown) => HTMLElement} */
function signButton(label, sign, action) {
  const element = Object.assign(button('', action, 'icon-button'), { ariaLabel: label, title: label });
  element.append(sign);
  return element;
}

/** @type {Maker} */
function overflow({ options }, slot) {
  const node = signButton(t('More options'), icon('more'), () => {
    const items = objectsOf(options)
      .slice(0, MENU_ITEMS_MAX)
      .map((option) => pressable(option, slot, 'side-button'));
    const menu = make('dialog', { class: 'menu block-menu', 'aria-label': t('More options') }, ...items);
    menu.addEventListener('close', () => menu.remove());
    makeMenu(menu);
    showMenu(document.body.appendChild(menu), node);
  });
  node.ariaHasPopup = 'dialog';
  return { node };
}

/** @type {Maker} */
function feedback(spec, { commit }) {
  /** @type {HTMLElement[]} */
  const buttons = [
    [spec.positive_button, t('Good|rating of an answer')],
    [spec.negative_button, t('Bad|rating of an answer')],
  ].map(([side, label], i) =>
    signButton(lineOf(side?.text) || label, icon('thumb'), async () => {
      if (await commit({ value: stringOf(side?.value) }))
        buttons.forEach((other, j) => {
          other.ariaPressed = String(i === j);
        });
    }),
  );
  return { node: make('div', { class: 'block-row block-feedback' }, ...buttons) };
}

/** @type {Record<string, Maker>} */
export const CONTROLS = {
  button: (spec, slot) => ({
    node: pressable(spec, slot, rowOf({ primary: 'button primary', danger: 'button danger' }, spec.style) ?? 'button'),
  }),
  icon_button: (spec, { commit }) => ({
    node: signButton(lineOf(spec.text) || t('Delete'), icon('delete'), () =>
      commit({ value: stringOf(spec.value) || null }),
    ),
  }),
  feedback_buttons: feedback,
  overflow,
  static_select: staticSelect,
  multi_static_select: staticSelect,
  users_select: userSelect,
  multi_users_select: userSelect,
  channels_select: channelSelect,
  multi_channels_select: channelSelect,
  conversations_select: conversationSelect,
  multi_conversations_select: conversationSelect,
  checkboxes: optionGroup,
  radio_buttons: optionGroup,
  datepicker: datePicker,
  timepicker: timePicker,
  datetimepicker: momentPicker,
  plain_text_input: textInput('text'),
  rich_text_input: textInput('text'),
  number_input: textInput('number'),
  email_text_input: textInput('email'),
  url_text_input: textInput('url'),
};
