// Finds lines that would lose their beginning, not their end, if what somebody wrote in them were too long.

// Runs in the page. It lengthens each Cyrillic text in a line with an ellipsis, in the script that runs against the page.
function readLines() {
  const LONG = { rtl: 'Long words '.repeat(20), ltr: 'كلمات طويلة '.repeat(20) };
  const page = document.documentElement;
  const { dir } = page;
  const found = [];
  const rectOf = (node, at) => {
    const range = new Range();
    range.setStart(node, at);
    range.setEnd(node, at + 1);
    return range.getBoundingClientRect();
  };
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const texts = [];
  while (walker.nextNode()) {
    const node = walker.currentNode;
    if (!/\p{sc=Cyrillic}{3}/u.test(node.data) || !node.parentElement.checkVisibility()) continue;
    let line = node.parentElement;
    while (getComputedStyle(line).display === 'inline') line = line.parentElement;
    if (getComputedStyle(line).textOverflow === 'ellipsis' && line.clientWidth > 1) texts.push([node, line]);
  }
  for (const [direction, long] of Object.entries(LONG)) {
    page.dir = direction;
    for (const [node, line] of texts) {
      const { data } = node;
      const at = data.search(/\p{sc=Cyrillic}/u);
      node.data = data.slice(0, at) + long;
      const [first, box] = [rectOf(node, at), line.getBoundingClientRect()];
      node.data = data;
      const name = `#${line.closest('[id]')?.id} ${[line.localName, ...line.classList].join('.')}`;
      const distance = Math.max(box.left - first.right, first.left - box.right);
      if (distance > box.width) found.push(`${name}: the beginning is cut off on a page that is ${direction}`);
    }
  }
  page.dir = dir;
  return found;
}

/** Resolves to a line for each finding on the page's present screen. */
export const cutBeginnings = (page) => page.evaluate(readLines);
