// Loads the Customers list once the user has a conversation with an end user.
import { onDemand } from '../lib/on_demand.js';
import { watch } from '../store/effects.js';

const sheet = ['../search/search_panel.css', '../attention/attention.css', './customers.css'].map(
  (path) => new URL(path, import.meta.url),
);
const withCustomers = onDemand(() => import('./customers.js'), { sheet, isOptional: true });

/** @param {import('../app.js').Parts} parts */
export function startCustomers(parts) {
  const { channels } = parts;
  /** @type {import('./customers.js').Customers | undefined} */
  let customers;
  watch(
    () => channels.hasCustomers && [channels.hasListedJoined], // a failed load is repeated with the next connection
    (isDue) => isDue && withCustomers(({ Customers }) => (customers ??= new Customers(parts))),
  );
}
