// Gives a dialog an entry in the browser's history, so that the back gesture closes it. The rest of the page does not
// learn of that step: it would scroll to the message that the address names.
import { part } from './dom.js';
import { pushAddress } from './trail.js';

/** @type {HTMLDialogElement | null} */
let current = null;
let address = '';
let isReturning = false;

const isAtEntry = () => window.history.state?.isDialog === true;

function addEntry() {
  address = window.location.href;
  if (!isAtEntry()) pushAddress(address, { ...window.history.state, isDialog: true }); // one may be left from before a reload
}

window.addEventListener('popstate', (event) => {
  if ((current || isReturning) && window.location.href === address) event.stopImmediatePropagation();
  if (current && isReturning) addEntry();
  else current?.close();
  isReturning = false;
});

/** @param {HTMLDialogElement} dialog an open one; one at a time */
export function closeOnBack(dialog) {
  current = dialog;
  if (!isReturning) addEntry();
  dialog.addEventListener('close', () => {
    if (current !== dialog) return;
    current = null;
    if (isReturning || !isAtEntry() || part('app').hidden) return; // going back could cancel the reload of a logout
    isReturning = true;
    window.history.back();
  });
}
