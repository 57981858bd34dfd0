// Checks the CSS and the web APIs of the web UI against MDN's compatibility data, for the oldest supported iOS.
//
//   node browser_support.mjs GUARDED_LIST [FILE...]
//
// By default it takes all of web/, and then also reports the lines of the list that nothing needs.
//
// esbuild lowers the syntax. ESLint's plugin for this data sees only globals and their members, so this asks TypeScript
// which interface a member belongs to. Of a value without a type, it knows only the names that no supported API has.
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as css from 'css-tree';
import * as ts from 'typescript/ast';
import { API, ScriptTarget, TypeFlags } from 'typescript/sync';

/** @import { Type } from 'typescript/sync' */
/** @typedef {Record<string, any>} Features a node of the data */

/** @type {Features} */
const data = createRequire(import.meta.url)('@mdn/browser-compat-data');
const bundling = readFileSync(new URL('../../frontends/http/bundle.cmake', import.meta.url), 'utf8');
const OLDEST_IOS = Number(/OLDEST_IOS ([\d.]+)/.exec(bundling)?.[1]);

const [listPath, ...named] = process.argv.slice(2);
const files = named.length > 0 ? named : readdirSync('web', { recursive: true }).map((name) => `web/${name}`);
/** @type {{file: string, line?: number, path: string}[]} of what is lacking */
const uses = [];

/** @type {(path: string) => Features | undefined} */
const find = (path) => path.split('.').reduce((/** @type {any} */ node, key) => node?.[key], data);

/** @param {string} path */
function isLacking(path) {
  const statements = [find(path)?.__compat?.support.safari_ios ?? []].flat();
  const isBefore = (/** @type {unknown} */ version) => parseFloat(`${version}`.replace('≤', '')) <= OLDEST_IOS;
  const isUsable = (/** @type {Features} */ { version_added, version_removed, prefix, alternative_name, flags }) =>
    isBefore(version_added) && !isBefore(version_removed) && !(prefix || alternative_name || flags);
  return statements.length > 0 && !statements.some(isUsable);
}

/** @type {(file: string, line: number | undefined, ...paths: string[]) => void} */
function note(file, line, ...paths) {
  const path = paths.find(isLacking);
  if (path) uses.push({ file, line, path });
}

// ---- CSS --------------------------------------------------------------------------------------------

const typeGroups = ['css.types', ...Object.keys(data.css.types).map((name) => `css.types.${name}`)];

/** @type {(node: css.CssNode, context: css.WalkContext) => string[]} */
function cssFeatures(node, { atrule, rule, block, declaration }) {
  const isPrefixed = (/** @type {string} */ name) =>
    block?.children.some((other) => other.type === 'Declaration' && other.property === `-webkit-${name}`);
  switch (node.type) {
    case 'Rule':
    case 'Raw': // a nested rule that does not begin with &
      return block && block === rule?.block && !declaration ? ['css.selectors.nesting'] : [];
    case 'Atrule':
      return [`css.at-rules.${node.name}`];
    case 'Feature':
      return [`css.at-rules.${atrule?.name}.${node.name}`];
    case 'PseudoClassSelector':
    case 'PseudoElementSelector':
      return [`css.selectors.${node.name}`];
    case 'Declaration':
      return isPrefixed(node.property) ? [] : [`css.properties.${node.property}`];
    case 'Identifier':
      return [`css.properties.${declaration?.property}.${node.name}`];
    case 'Function':
      return typeGroups.map((group) => `${group}.${node.name}`);
    case 'Dimension':
      return [`css.types.length.${node.unit}`];
    default:
      return [];
  }
}

for (const file of files.filter((name) => name.endsWith('.css'))) {
  const sheet = css.parse(readFileSync(file, 'utf8'), { positions: true, parseCustomProperty: true });
  css.walk(sheet, function (node) {
    note(file, node.loc?.start.line, ...cssFeatures(node, this));
  });
}

// ---- scripts ----------------------------------------------------------------------------------------

const scripts = files.filter((name) => name.endsWith('.js'));
const api = new API();
const program = api.createProgram(scripts, { allowJs: true, target: ScriptTarget.ESNext, types: [], noEmit: true });
const { checker } = program.getProject();

/** @type {Map<string, string[]>} the paths of all members with a name */
const members = new Map();
for (const group of ['api', 'javascript.builtins', 'javascript.builtins.Intl']) {
  for (const [owner, features] of Object.entries(find(group) ?? {})) {
    if (/^(XR|VR|CSS\w+Descriptors)/.test(owner)) continue; // never used here, and their members have common names
    for (const key of Object.keys(features)) {
      members.set(key, [...(members.get(key) ?? []), `${group}.${owner}.${key}`]);
    }
  }
}

/** @type {(type: Type) => string[]} its name and those of its bases, as in the data */
function ownersOf(type) {
  if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap(ownersOf);
  const symbol = checker.getApparentType(type).getSymbol();
  const declared = symbol && checker.getDeclaredTypeOfSymbol(symbol);
  const bases = declared?.isClassOrInterface() ? checker.getBaseTypes(declared) : [];
  const name = symbol?.name.replace(/^Readonly|Constructor$/g, '').replace(/^\w+\dArray$/, 'TypedArray');
  return [...(name ? [name] : []), ...bases.flatMap(ownersOf)];
}

/** @type {(name: string) => string[]} */
const globalsNamed = (name) => [`api.${name}`, `api.Window.${name}`, `javascript.builtins.${name}`];

/** @type {(object: ts.Node, name: string) => string[]} */
function memberFeatures(object, name) {
  if (/^\(?(window|self|globalThis)\)?$/.test(object.getText())) return globalsNamed(name);
  const paths = members.get(name) ?? [];
  const asStatic = `api.${object.getText()}.${name}_static`;
  if (find(asStatic)) return [asStatic];
  if (!paths.some(isLacking)) return [];
  const type = checker.getTypeAtLocation(object);
  const isTelling = /[a-z][A-Z]/.test(name) && paths.every(isLacking); // a plain word may be anything
  if (type.flags & TypeFlags.Any)
    return isTelling ? paths.filter((path) => find(path)?.__compat.status.standard_track) : [];
  const owners = [object.getText(), ...ownersOf(type)];
  return paths.filter((path) => owners.includes(path.split('.').at(-2) ?? ''));
}

/** @type {(node: ts.Node) => string[]} */
function scriptFeatures(node) {
  const { parent } = node;
  if (
    ts.isStringLiteral(node) &&
    ts.isCallExpression(parent) &&
    /addEventListener$/.test(parent.expression.getText())
  ) {
    const events = members.get(`${node.text}_event`) ?? [];
    return events.every(isLacking) ? events : [];
  }
  if (!ts.isIdentifier(node)) return [];
  if (ts.isPropertyAccessExpression(parent) && parent.name === node)
    return memberFeatures(parent.expression, node.text);
  if (ts.isBindingElement(parent) && (parent.propertyName ?? parent.name) === node)
    return memberFeatures(parent.parent, node.text);
  if (!globalsNamed(node.text).some(isLacking)) return [];
  const declarations = checker.getSymbolAtLocation(node)?.declarations ?? [];
  const isOwn = declarations.some((each) => !program.getSourceFileMetadataByPath(each.path)?.isDefaultLibrary);
  return isOwn ? [] : globalsNamed(node.text);
}

for (const file of scripts) {
  const source = /** @type {ts.SourceFile} */ (program.getSourceFile(file));
  const visit = (/** @type {ts.Node} */ node) => {
    const features = scriptFeatures(node);
    if (features.length > 0) note(file, source.getLineAndCharacterOfPosition(node.getStart()).line + 1, ...features);
    node.forEachChild(visit);
  };
  visit(source);
}
api.close();

// ---- the result -------------------------------------------------------------------------------------

const guards = [...readFileSync(listPath, 'utf8').matchAll(/^(\w\S+)(?: in (\S+))?: \S/gm)];
/** @type {(guard: string[], use: typeof uses[0]) => boolean} */
const covers = ([, feature, only], { file, path }) => `${path}.`.startsWith(`${feature}.`) && (only ?? file) === file;
const errors = [
  ...uses
    .filter((use) => !guards.some((guard) => covers(guard, use)))
    .map(
      ({ file, line, path }) =>
        `${file}:${line}: iOS ${OLDEST_IOS} lacks ${path}; guard it, and say how in ${listPath}`,
    ),
  ...guards
    .filter((guard) => named.length === 0 && !uses.some((use) => covers(guard, use)))
    .map(([, feature]) => `${listPath}: remove ${feature}, which is no longer used`),
];
for (const error of errors) console.log(error);
process.exitCode = errors.length > 0 ? 1 : 0;
