// The daemon's log as data. Tests match the stable key `event`, never the wording of `msg`.

// The JSON lines of a log. A line that is cut off or is plain text is left out.
export function entries(text) {
  return text.split('\n').flatMap((line) => {
    try {
      return line.startsWith('{') ? [JSON.parse(line)] : [];
    } catch {
      return [];
    }
  });
}

// The lines with one of these events. `fields` has values or patterns that a line must have too.
export function events(text, names, fields = {}) {
  const fits = (entry, [key, wanted]) =>
    wanted instanceof RegExp ? wanted.test(entry[key] ?? '') : entry[key] === wanted;
  return entries(text).filter(
    (entry) => [names].flat().includes(entry.event) && Object.entries(fields).every((field) => fits(entry, field)),
  );
}
