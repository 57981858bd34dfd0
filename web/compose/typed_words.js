// The words of a mention or a command that is being written.
import { foldCharacter } from '../lib/fold.js';

/**
 * As begunReference(), for the name of a command.
 * @param {string} text
 */
export const begunCommand = (text) =>
  /^\s*\/[\w-]*$/.test(text) ? { sign: '/', text: text.trim().slice(1), at: text.indexOf('/') } : null;

/** @param {string} text */
export const wordsOf = (text) =>
  ` ${Array.from(text, foldCharacter)
    .join('')
    .replace(/[\s._-]+/gu, ' ')}`;

/** @param {string} text */
export const withoutEnd = (text) => text.replace(/[\s._-]+$/u, '');
