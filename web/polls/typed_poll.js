// Reads what follows /poll.
import { NUMBERS } from './polls.js';

const QUOTED = /["“„«「]([^"“”„«»「」]*)["”“»」]/g;
const BULLET = /^[-*•] +(?!\d)/; // "- 5 %" keeps its sign, as "3. Mai" keeps its number

/**
 * The question and the options are each on a line, each in quotes, or between bars. Anything else is the question.
 * @param {string} text
 * @returns {import('./polls.js').Poll}
 */
export function typedPoll(text) {
  let parts = text.split(/[|｜]/);
  if (text.includes('\n')) {
    const [first, ...lines] = text
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean);
    parts = [
      first,
      ...(lines.every((line) => BULLET.test(line)) ? lines.map((line) => line.replace(BULLET, '')) : lines),
    ];
  } else if (text.replace(QUOTED, '').trim() === '') {
    parts = [...text.matchAll(QUOTED)].map(([, part]) => part);
  } else if (text.includes('`') || text.includes('||')) {
    parts = [text]; // a bar may be code
  }
  const [question = '', ...options] = parts.map((part) => part.trim());
  return { question, options: options.filter(Boolean) };
}

/** @param {import('./polls.js').Poll} poll */
export const isComplete = ({ question, options }) =>
  question !== '' &&
  options.length >= 2 &&
  options.length <= NUMBERS.length &&
  ![question, ...options].join().includes('```');
