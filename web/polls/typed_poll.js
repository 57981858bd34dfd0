// Reads what follows /poll, and the edit of a poll.
import { NUMBERS, optionAt, pollIn } from './polls.js';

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

/**
 * Makes options of the lines that an edit has added to a poll. Those with a number keep it, since votes belong to numbers.
 * @param {string} text
 * @returns {string} `text` itself if that does not make it a poll
 */
export function withNewOptions(text) {
  const [question, ...lines] = text.split('\n').filter((line) => line.trim());
  const options = lines
    .map((line) => line.trim())
    .map((line, i) => (optionAt(line) < 0 && i < NUMBERS.length ? `${NUMBERS[i]} ${line.replace(BULLET, '')}` : line));
  const numbered = [question, ...options].join('\n');
  return pollIn(numbered) ? numbered : text;
}
