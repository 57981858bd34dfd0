// Explains a refusal to a channel's creator. Only parts that load on demand need it.
import { t } from '../languages/translate.js';

/**
 * For the calls of a channel's managers, whose refusal a creator would not expect.
 * @param {{reason?: string}} error
 * @returns {never}
 */
export function throwForManager(error) {
  if (error.reason !== 'FORBIDDEN') throw error;
  throw new Error(
    t(
      'It needs an admin. A channel’s creator may do it only until others have written there, and cannot undo what an admin has set.',
    ),
  );
}
