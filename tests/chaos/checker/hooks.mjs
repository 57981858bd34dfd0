// What the receiver of an outgoing hook may get: every message, first deliveries in order, repeats with the same id.

/** @typedef {{ sequence: number, webhookId: string, text: string, isAccepted: boolean }} Attempt */

/**
 * @param {Attempt[]} attempts in the order of their arrival
 * @param {string[]} texts of all messages of the channel
 * @returns {[string, string] | undefined} the kind of the first violation, and its description
 */
export function judgeAttempts(attempts, texts) {
  const ids = new Map();
  let accepted = 0;
  for (const { sequence, webhookId, text, isAccepted } of attempts) {
    if (sequence > accepted + 1)
      return ['out of order', `message ${sequence} came before ${accepted + 1} was accepted`];
    if (text !== texts[sequence - 1]) return ['differs', `message ${sequence} is not the stored one`];
    if (!ids.has(sequence)) ids.set(sequence, webhookId);
    if (ids.get(sequence) !== webhookId)
      return ['webhook-id', `message ${sequence} came as ${ids.get(sequence)} and as ${webhookId}`];
    if (isAccepted) accepted = Math.max(accepted, sequence);
  }
  if (new Set(ids.values()).size < ids.size) return ['webhook-id', 'two messages have the same id'];
  return accepted < texts.length ? ['lost', `message ${accepted + 1} was never accepted`] : undefined;
}
