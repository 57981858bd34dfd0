// A list whose items open at addresses below its own, so that Back, a reload and a link lead to them.
import { backHead } from './back_head.js';
import { whenConnected } from './connection.js';
import { make } from './dom.js';
import { describe } from './forms.js';
import { redirect, returnTo } from './trail.js';
import { t } from '../languages/translate.js';

/** @typedef {(content: import('./tabbed_dialog.js').Content) => void} Show */
/**
 * @typedef {object} View one visit of an item. Its functions do nothing once the user has left it.
 * @property {Show} show
 * @property {() => Promise<void>} back resolves when the list is shown
 * @property {string} address of the item
 * @property {string} [part] what follows that address
 */

const NEW = '+'; // in an id, it is escaped

/** @type {(address: string, id?: string) => void} Without an id, it opens the form for a new item. */
export function openItem(address, id) {
  window.location.hash = `${address}/${id === undefined ? NEW : encodeURIComponent(id)}`;
}

/** @param {string} address takes the place of the present one, unless the user has come from there */
export function goUp(address) {
  const { from, depth, isGuard } = window.history.state?.trail ?? {};
  if (from === address) returnTo(depth - (isGuard ? 2 : 1), address);
  else redirect(address);
}

/**
 * Returns the listener for what follows `address`.
 * @template Item
 * @param {object} options
 * @param {string} options.address of the list
 * @param {Show} options.show
 * @param {(previousId?: string) => void} options.showList the id is empty after the form for a new item
 * @param {(id: string) => Promise<Item | undefined>} options.load
 * @param {string} options.missing says that there is no such item
 * @param {(item: Item, view: View) => void} options.draw
 * @param {(view: View) => void} [options.drawNew]
 * @returns {(path: string[]) => Promise<void>}
 */
export function itemViews({ address, show, showList, load, missing, draw, drawNew }) {
  /** @type {{id: string, leave: () => void} | undefined} */
  let visit;
  return async ([name = '', part]) => {
    const previous = visit;
    visit = undefined;
    previous?.leave();
    if (!name) {
      showList(previous?.id);
      return;
    }
    let leave = () => {};
    /** @type {Promise<void>} */
    const left = new Promise((resolve) => {
      leave = resolve;
    });
    const own = { id: '', leave };
    visit = own;
    const ownAddress = window.location.hash;
    const isOpen = () => visit === own && window.location.hash === ownAddress;
    /** @type {View} */
    const view = {
      address: `${address}/${name}`,
      part,
      show: (content) => isOpen() && show(content),
      async back() {
        if (!isOpen()) return;
        goUp(address);
        await left;
      },
    };
    if (name === NEW && drawNew) {
      drawNew(view);
      return;
    }
    const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
    show([status]);
    let problem = missing;
    try {
      own.id = decodeURIComponent(name);
      const item = await whenConnected(status, () => load(own.id));
      if (!status.isConnected) return;
      if (item !== undefined) {
        draw(item, view);
        return;
      }
    } catch (error) {
      if (!(error instanceof URIError)) problem = describe(error);
    }
    const head = backHead(view.back, null, problem);
    view.show([head.element]);
    head.focus();
  };
}
