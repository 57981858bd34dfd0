// Compares responses with the types of Slack's SDK for JavaScript, which are generated from Slack's real responses.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '../lib/needs.mjs';
import { ROOT } from '../lib/paths.mjs';

const PACKAGES = join(ROOT, 'tests/integration/slack/apps/node_modules/@slack');
const FOLDER = join(PACKAGES, 'web-api/dist/types/response');
export const SDK_TYPES = needs(existsSync(FOLDER), 'Bolt for JavaScript is missing');

// Returns the fields of the method's response, and those of each interface.
function typesOf(method) {
  const name = `${method.replace(/(?:^|\.)(.)/g, (_, letter) => letter.toUpperCase())}Response`;
  const text = readFileSync(join(FOLDER, `${name}.d.ts`), 'utf8');
  const types = new Map(
    [...text.matchAll(/^export (?:interface|type) (\w+)[^{\n]*\{\n([^]*?)^\}/gm)].map(([, type, body]) => [
      type,
      new Map([...body.matchAll(/^ {4}(\w+)\??: (.*?);?$/gm)].map(([, field, its]) => [field, its])),
    ]),
  );
  return { name, types };
}

// Lists the fields that have another type than in the SDK, and the `required` paths that either lacks. The SDK's types
// have only the fields that its samples had, so others are allowed.
export function mismatches(method, response, required) {
  const { name, types } = typesOf(method);
  const found = [];
  const typed = new Set();
  function compare(value, type, path) {
    typed.add(path);
    const wrong = () =>
      found.push(`${method}: ${path.replace(/\.\d+/g, '[]')} is ${JSON.stringify(value)}, not ${type}`);
    if (type.endsWith('[]')) {
      if (Array.isArray(value)) value.forEach((item, i) => compare(item, type.slice(0, -2), `${path}.${i}`));
      else wrong();
    } else if (types.has(type)) {
      if (value?.constructor !== Object) wrong();
      for (const [field, its] of types.get(type)) {
        if (value?.[field] !== undefined) compare(value[field], its, path ? `${path}.${field}` : field);
      }
    } else if (['string', 'number', 'boolean'].includes(type) && typeof value !== type) {
      wrong();
    }
  }
  compare(response, name, '');
  return [
    ...found,
    ...['ok', ...required].filter((path) => !typed.has(path)).map((path) => `${method}: ${path} is missing`),
  ];
}

// Lists the fields that an interface of the SDK requires and `value` lacks. `file` is below @slack/.
export function lacking(file, name, value) {
  const [, body] = new RegExp(`^export interface ${name}\\b.*\\{\\n([^]*?)^\\}`, 'm').exec(
    readFileSync(join(PACKAGES, file), 'utf8'),
  );
  return [...body.matchAll(/^ {4}(\w+): (?!undefined)/gm)]
    .filter(([, field]) => value[field] === undefined)
    .map(([, field]) => `${name}.${field}`);
}
