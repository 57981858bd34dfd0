// Makes links of mail addresses, and of web addresses without a scheme. It takes only what the parser has left as text,
// so it changes no message's emphasis, code or mentions.
import { LENGTH_MAX, addressAt } from './links.js';

/** @typedef {import('./parser.js').Token} Token */

// A web address needs a path, since main.py and notes.md are hosts too. Node.js/React and git@example.com:a/b are none.
const BARE =
  /(?<=[ \t\u00a0，。、：（「ぁ-ん][(["'“<]{0,3})(?!www\.)(?:(\w[\w.+'-]{0,63}@(?!www\.)(?:[A-Za-z\d-]{1,63}\.){1,8}(?!png|jpe?g|svg|gif|webp|service\b)[A-Za-z]{2,24})(?=[.,;:!?)\]"'”>،؟]{0,8}(?:[ \t\u00a0，。、！？）」ぁ-ん]|$))|(?:[A-Za-z\d-]{1,63}\.){1,8}(?:com|org|net|edu|gov|info|biz|app(?!\/Contents)|dev|cloud|tech|xyz|example|(?![jtc]s|py|md|sh|[rd]b|go|gz)[a-z]{2})(?::\d+)?\/)/g;

/** @param {string} text Whether it ends within the path of such an address. */
export const endsInPath = (text) => /\w\.[a-z]{2,7}\/\S*$/.test(text.slice(-200));

/** @type {(tokens: Token[], env: import('./parser.js').Env) => Token[]} */
export function withBareLinks(tokens, env) {
  if (!tokens.some(({ content }) => /[@/]/.test(content))) return tokens;
  // What is shown beside an address decides too, so that no mark can hide a part of its host.
  const shown = ` ${tokens.map(({ content }) => content).join('')}`;
  const matches = [...shown.matchAll(BARE)].slice(0, Math.max(0, env.linksLeft));
  let end = 1;
  return tokens.flatMap((token) => {
    let at = end;
    end += token.content.length;
    const pieces = [];
    while (matches[0]?.index < end) {
      const [{ index, 0: head, 1: mail }] = matches.splice(0, 1);
      if (token.type !== 'text' || index < at || index + head.length > end) continue;
      const { text, href } = mail
        ? { text: mail, href: `mailto:${mail}` }
        : addressAt(`https://${shown.slice(index, Math.min(end, index + LENGTH_MAX))}`, 0);
      const content = text.replace('https://', '');
      if (!href || (env.isAtCut && !/\s/.test(shown.slice(index)))) continue;
      env.linksLeft -= 1;
      pieces.push(
        { ...token, content: shown.slice(at, index) },
        { ...token, type: 'address', content, meta: { href, shown: content } },
      );
      at = index + content.length;
    }
    return pieces.length > 0 ? [...pieces, { ...token, content: shown.slice(at, end) }] : token;
  });
}
