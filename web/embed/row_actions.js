// What the reader of the embedded chat can do with a message: react, press a bot's buttons, and follow a quote.
import { Buttons } from '../apps/buttons.js';
import { Interactions } from '../apps/interactions.js';
import { part, perFrame } from '../lib/dom.js';
import { contentIn } from '../messages/content.js';
import { botButtons } from '../messages/message_view.js';
import { memory } from './stand_ins.js';

/** @typedef {import('./message_list.js').MessageList} MessageList */

/** @type {(client: import('../raftogram.js').Client, list: MessageList) => void} */
export function startButtons(client, list) {
  const parts = /** @type {any} */ ({ client, timeline: list, channels: { get: () => ({}) } });
  const interactions = new Interactions(
    parts,
    perFrame(() => buttons.refresh()),
  );
  const buttons = new Buttons(parts, interactions, /** @type {any} */ (null));
  botButtons.elementOf = (place, message) => buttons.elementOf(place, message);
  // Blocks are shown as the node's text for them, with their buttons below.
  botButtons.showBlocks = (box, place, message, plain) => {
    const hasButtonsInBlocks = message.buttons?.length > contentIn(message).buttons.length;
    box.replaceChildren(plain() ?? '', hasButtonsInBlocks ? buttons.elementOf(place, message) : '');
  };
}

/** @type {(list: MessageList, outbox: import('../compose/outbox.js').Outbox) => void} */
export function startRowActions(list, outbox) {
  /** @type {(row: import('../messages/message_rows.js').Row, text: string) => void} */
  const react = ({ transcript, message, sequence }, text) => {
    const { people = [] } = transcript.viewOf(message).reactions.find((other) => other.text === text) ?? {};
    const own = people.find((person) => memory.isOwn(person))?.sequence; // 0 while it is on its way
    const change = own
      ? { kind: 'DELETE', text: '', targetSequence: own }
      : { kind: 'REACTION', text, targetSequence: sequence };
    outbox.add(/** @type {any} */ ({ channelId: list.channelId, authorId: memory.subject, ...change }));
  };
  const region = part('timeline');
  region.addEventListener('click', (event) => {
    const target = /** @type {Element} */ (event.target);
    const [row, text] = [list.rows.rowOf(target), target.closest('[data-reaction]')?.getAttribute('data-reaction')];
    if (row && text) react(row, text);
    const address = target.closest('a[href^="#"]')?.getAttribute('href');
    if (!address) return;
    event.preventDefault(); // it is an address of the web UI, which would change that of the host's page
    const sequence = Number(address.split('/')[1]);
    /** @type {HTMLElement | null} */ (region.querySelector(`[data-sequence="${sequence}"]`))?.focus();
  });
  region.addEventListener('keydown', (event) => {
    const target = /** @type {Element} */ (event.target);
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!step || (target !== region && !target.matches('.message'))) return;
    event.preventDefault();
    const rows = /** @type {HTMLElement[]} */ ([...part('messages').children]);
    rows[target === region ? rows.length - 1 : rows.indexOf(/** @type {HTMLElement} */ (target)) + step]?.focus();
  });
}
