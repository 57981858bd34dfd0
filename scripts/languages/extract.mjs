// Finds the English texts in the sources: the literals of t() and N_() and their relatives, and all of index.html.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { REASONS } from './reasons.mjs';

/** @typedef {{description: string, one?: string, other: string}} Source `description` names the files that use it */
/** @typedef {[other: string, one?: string]} Found */

const ORIGIN = {
  description: 'Never shown. Say in English who or what has translated this file.',
  other: 'Extracted from the sources.',
};
const JS_TEXT = String.raw`('(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*")`;
const JS_CALL = new RegExp(String.raw`(?<![\w$])t(?:n(?:Parts)?\(\s*${JS_TEXT},|(?:Parts)?\()\s*${JS_TEXT}`, 'g');
const C_TEXT = String.raw`((?:"(?:[^"\\]|\\.)*"\s*)+)`;
const C_CALL = new RegExp(String.raw`\b(?:NN_\(\s*${C_TEXT},|N_\()\s*${C_TEXT}`, 'g');
const HTML_TEXT = />([^<]+)<| (?:aria-label|title|placeholder)="([^"]+)"/g;

/** @type {(source: string, call: RegExp, toJson: (literal: string) => string) => Found[]} */
const inCalls = (source, call, toJson) =>
  [...source.matchAll(call)].map(([, one, other]) => [JSON.parse(toJson(other)), one && JSON.parse(toJson(one))]);

/** @type {(literal: string) => string} */
const withDoubleQuotes = (literal) =>
  literal.startsWith('"') ? literal : `"${literal.slice(1, -1).replaceAll("\\'", "'").replaceAll('"', '\\"')}"`;

/** @type {(path: string, source: string) => Found[]} */
function textsOf(path, source) {
  if (path.endsWith('.c')) return inCalls(source, C_CALL, (literal) => literal.replace(/"\s+"/g, ''));
  if (path.endsWith('.js')) return inCalls(source, JS_CALL, withDoubleQuotes);
  const body = source.slice(source.indexOf('<body')).replace(/<noscript>.*/, '');
  return [...body.matchAll(HTML_TEXT)]
    .map(([, text, value]) => (text ?? value).trim())
    .filter((text) => /\w/.test(text) && text !== 'raftogram')
    .map((text) => [text]);
}

/** @type {(root: string, folder: string) => string[]} */
const filesIn = (root, folder) =>
  readdirSync(join(root, folder), { withFileTypes: true })
    .flatMap((entry) => (entry.isDirectory() ? filesIn(root, join(folder, entry.name)) : join(folder, entry.name)))
    .sort();

/** @type {(root: string) => Map<string, Source>} by key, in the order of the sources */
export function extract(root) {
  const paths = ['web', 'node', 'frontends']
    .flatMap((folder) => filesIn(root, folder))
    .filter((path) => /^web\/(?!vendor).*\.(js|html)$|\.c$/.test(path));
  /** @type {Map<string, Source>} */
  const sources = new Map([['|origin', ORIGIN]]);
  for (const [reason, other] of Object.entries(REASONS))
    sources.set(`|${reason}`, { description: 'web/lib/errors.js', other });
  for (const path of paths) {
    for (const [key, one] of textsOf(path, readFileSync(join(root, path), 'utf8'))) {
      const source = sources.get(key) ?? { description: path, one: one?.split('|')[0], other: key.split('|')[0] };
      if (!source.one !== !one)
        throw new Error(`${path}: "${key}" is a plural here or in ${source.description}, but not in both`);
      if (!source.description.includes(path)) source.description += ` ${path}`;
      sources.set(key, source);
    }
  }
  return sources;
}
