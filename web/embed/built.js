// What frontends/http/chat_element.cmake puts together for embed.js. The build replaces this file, which only has the types.

/** The rules of the web UI's style sheets that the chat uses, and then those of embed.css. */
export const SHEET = '';

/** The <symbol> elements of index.html that the chat uses. */
export const SYMBOLS = '';

/** @type {(scope: import('./scope.js').Scope) => Promise<void>} Evaluates chat.js and all its imports anew. */
export const run = () => Promise.reject(new Error('embed.js works only as the build bundles it')); // not translated: for the console
