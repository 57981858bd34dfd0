// The checks that keep the web UI translatable. ./do generate --check applies the last one to the catalogs.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { findProblems } from '../../../scripts/languages/catalogs.mjs';
import { findUntranslated } from './untranslated.mjs';

const WEB = new URL('../../../web/', import.meta.url);
const inSources = (pattern, find) =>
  readdirSync(WEB, { recursive: true })
    .filter((file) => pattern.test(file))
    .flatMap((file) => find(readFileSync(new URL(file, WEB), 'utf8')).map((line) => `web/${file}:${line}`));

test('no visible text bypasses the catalog, and none is glued from parts', () => {
  for (const source of [
    "new Error(t('it is full'))",
    "t('Not sent: {why}', { why: explain(error) })",
    "`${t('It failed.')} ${more}`",
  ]) {
    assert.equal(findUntranslated(source).length, 1, source);
  }
  for (const source of [
    "make('p', {}, 'or')",
    "f('Not sent')",
    'f(`${n} files`)',
    "t('a' + b)",
    "t('Hi {name}', { who })",
    'n.toLocaleString()',
    "p.append('OK')",
    "p.innerText = 'new'",
    "p.ariaLabel = 'close'",
    "new Option('never', '0')",
    "t('A') + ' ' + t('B')",
    "make('input', { type: 'submit', value: 'save' })",
  ]) {
    assert.notDeepEqual(findUntranslated(source), [], source);
  }
  assert.deepEqual(inSources(/^(?!vendor|client\/|languages\/translate).*\.js$/, findUntranslated), []);
});

test('style sheets use logical properties, or say why not', () => {
  assert.deepEqual(
    inSources(
      /\.css$/,
      (text) => text.match(/^(?!.*\/\* physical: ).*([ {;](\w+-)*(left|right)[\w-]*:|: (left|right);).*/gm) ?? [],
    ),
    [],
  );
});

test('style sheets have no words', () => {
  const find = (text) => text.match(/[ {;]content:[^;}"']*["'][^"']*(?<!\\\w*)\p{L}[^"']*/gu) ?? [];
  assert.equal(find('a::after { content: "new"; }').length, 1);
  assert.deepEqual(inSources(/\.css$/, find), []);
});

test('a translation must have the placeholders and the plural forms', () => {
  const sources = new Map([
    ['a', { other: 'Hi {name}' }],
    ['b', { one: '{count} file', other: '{count} files' }],
  ]);
  const count = (tag, catalog) => findProblems(tag, catalog, sources).length;
  assert.equal(count('de', { a: '', b: { one: 'eine Datei', other: '{count} Dateien' } }), 0);
  assert.equal(count('de', { a: 'Hallo {Name}' }), 1);
  assert.equal(count('fr', { b: { one: 'un fichier', many: '{count} de fichiers', other: '{count} fichiers' } }), 1); // also for 0
  assert.equal(count('pl', { b: { one: 'plik', other: '{count} pliku' } }), 2);
});
