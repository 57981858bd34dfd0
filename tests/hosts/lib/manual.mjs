// The code blocks of the manual.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../integration/lib/paths.mjs';

class Block {
  constructor(id, language, text) {
    Object.assign(this, { id, language, text });
  }

  // Fills in what the reader has to, and fails if the page no longer says it.
  with(from, to) {
    assert.ok(this.text.includes(from), `${this.id} has no ${from}:\n${this.text}`);
    return new Block(
      this.id,
      this.language,
      this.text.replaceAll(from, () => to),
    );
  }

  // For a block whose lines are alternatives.
  line(start) {
    const line = this.text.split('\n').find((each) => each.startsWith(start));
    assert.ok(line, `${this.id} has no line that starts with ${start}`);
    return new Block(this.id, this.language, line);
  }

  toString() {
    return this.text;
  }
}

// `page` is a path below docs/, without .md. Sample output is left out.
export function blocksOf(page) {
  const blocks = [];
  let heading;
  for (const match of readFileSync(join(ROOT, `docs/${page}.md`), 'utf8').matchAll(
    /^#+ (.*)$|^( *)```(\w+)\n([^]*?)^\2```$/gm,
  )) {
    const [, title, indent, language, text] = match;
    heading = title ?? heading;
    if (title || language === 'text') continue;
    const number = blocks.filter((block) => block.heading === heading).length + 1;
    blocks.push(
      Object.assign(
        new Block(
          `${page}.md, "${heading}", block ${number}`,
          language,
          text.replace(new RegExp(`^${indent}`, 'gm'), ''),
        ),
        { heading },
      ),
    );
  }
  return blocks;
}

// The blocks between a heading and the next one.
export function recipe(page, heading) {
  const blocks = blocksOf(page).filter((block) => block.heading === heading);
  assert.ok(blocks.length > 0, `${page}.md has no commands under "${heading}"`);
  return blocks;
}

// The commands that `init` has printed and that match a pattern.
export function printed(output, pattern) {
  const lines = output
    .match(/^ {5}\S.*$/gm)
    .map((line) => line.trim())
    .filter((line) => pattern.test(line));
  assert.ok(lines.length > 0, `no command like ${pattern} in:\n${output}`);
  return lines.join('\n');
}
