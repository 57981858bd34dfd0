// The YAML blocks of the manual, and enough of YAML's layout to complete one without changing its text.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './paths.mjs';

const pagesBelow = (folder) =>
  readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : pagesBelow(path);
    return path.endsWith('.md') ? [path] : [];
  });

/** The code blocks of a page. `intro` is the paragraph before each. */
export const blocksOf = (page, source) =>
  [...source.matchAll(/^( *)```(\w*)\n([^]*?)^\1```$/gm)].map((match) => {
    const [, indent, language, text] = match;
    const before = source.slice(0, match.index);
    return {
      place: `${page}:${before.split('\n').length}`,
      page,
      language,
      intro: before.trimEnd().split('\n\n').at(-1),
      text: text.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
    };
  });

export const allBlocks = () =>
  [
    ...readdirSync(ROOT).filter((name) => name.endsWith('.md')),
    ...['docs', 'examples', 'clients'].flatMap(pagesBelow),
  ].flatMap((page) => blocksOf(page, readFileSync(join(ROOT, page), 'utf8')));

export const indented = (text) => text.replaceAll(/^(?=.)/gm, '  ');

/** The members of a mapping in block style: a Map from each key to the text after its colon. */
export function membersOf(text) {
  const [, indent] = /^( *)[^ #\n]/m.exec(text);
  const [, ...parts] = text.replaceAll(new RegExp(`^${indent}`, 'gm'), '').split(/^([\w-]+):/m);
  const members = new Map();
  for (let i = 0; i < parts.length; i += 2) {
    if (members.has(parts[i])) throw new Error(`${parts[i]} stands twice`);
    members.set(parts[i], parts[i + 1]);
  }
  return members;
}

export const isBlock = (value) => /^ *(#.*)?\n/.test(value);

/** Adds the keys of `defaults` that the mapping lacks. A default is YAML text in flow style, or an object of defaults. */
export function completed(text, defaults) {
  const flow = (value) =>
    typeof value === 'string'
      ? value
      : `{${Object.entries(value)
          .map(([key, inner]) => `${key}: ${flow(inner)}`)
          .join(', ')}}`;
  const members = membersOf(text);
  for (const [key, fallback] of Object.entries(defaults)) {
    const value = members.get(key);
    if (value === undefined) {
      members.set(key, ` ${flow(fallback)}\n`);
    } else if (typeof fallback !== 'string' && isBlock(value)) {
      members.set(key, `\n${indented(completed(value, fallback))}`);
    } else if (typeof fallback !== 'string') {
      const missing = Object.entries(fallback).filter(([name]) => !new RegExp(`\\b${name}:`).test(value));
      members.set(key, value.replace('{', `{${missing.map(([name, inner]) => `${name}: ${flow(inner)}, `).join('')}`));
    }
  }
  return [...members].map(([key, value]) => `${key}:${value}`).join('');
}
