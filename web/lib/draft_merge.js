// Applies one tab's change, from `before` to `after`, to the stored drafts that all tabs share. What others wrote stays.

/** @typedef {import('../compose/drafts.js').Work} Work */

/** @param {string} text */
const framed = (text) => `\n${text}\n`;

/** @type {(text: string, lines: string) => boolean} */
export const hasLines = (text, lines) => framed(text).includes(framed(lines));

/** The texts of several tabs stand below each other. */
export function mergedText(stored = '', before = '', after = '') {
  if (before === after || stored === after) return stored;
  if (hasLines(before, stored)) return after;
  const others = before ? framed(stored).replace(framed(before), '\n').slice(1, -1) : stored;
  return [after, others].filter(Boolean).join('\n'); // first, so that the next change finds it and not a line of another tab
}

/** @type {(stored: Work | undefined, before: Work, after?: Work) => Work | undefined} */
export function mergedWork(stored, before, after) {
  if (!stored || JSON.stringify(stored) === JSON.stringify(before) || (after && stored.clusterId !== after.clusterId))
    return after;
  /** @type {(textsOf: (work: Work) => Work['threads']) => Work['threads']} */
  const merged = (textsOf) => {
    const maps = [stored, before, after].map((work) => new Map(work && textsOf(work)));
    for (const key of new Set([...maps[1].keys(), ...maps[2].keys()]))
      maps[0].set(key, mergedText(...maps.map((map) => map.get(key))));
    return [...maps[0]].filter(([, text]) => text);
  };
  const threads = merged((work) => work.threads);
  const all = [...stored.edits, ...(after?.edits ?? [])];
  const edits = merged((work) =>
    work.edits.map(({ sequence, text, original }) => [sequence, text === original ? '' : text]),
  ).map(([sequence, text]) => ({ ...all.filter((edit) => edit.sequence === sequence)[0], text }));
  const replyTo = after?.replyTo ?? (stored.replyTo?.sequence === before.replyTo?.sequence ? null : stored.replyTo);
  return after || replyTo || threads.length + edits.length > 0
    ? { ...stored, ...after, replyTo, threads, edits }
    : undefined;
}
