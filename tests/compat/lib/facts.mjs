// What a program can observe of a build, as a flat map from a name to a value. An interface has only grown if today's
// facts include all of the release's.

// Members that differ from run to run: only their types are facts.
const VOLATILE = /^(timestampUnixMs|clusterId|version)$/;

export class Facts extends Map {
  // Adds each leaf of a JSON value, and the length of each array.
  addValue(name, value) {
    if (Array.isArray(value)) this.set(`${name}.length`, value.length);
    if (value === null || typeof value !== 'object') {
      this.set(name, value);
      return;
    }
    for (const [key, member] of Object.entries(value))
      this.addValue(`${name}.${key}`, VOLATILE.test(key) ? typeof member : member);
  }

  // Adds the members of a JSON value and their types. Keys that are node ids count as one.
  addShape(name, value) {
    if (value === null || typeof value !== 'object') {
      this.set(`${name} is a ${typeof value}`, true);
      return;
    }
    for (const [key, member] of Object.entries(value)) {
      this.addShape(Array.isArray(value) || /^node\d+$/.test(key) ? `${name}[]` : `${name}.${key}`, member);
    }
  }

  // The facts that `later` lacks or contradicts: { name: 'old value -> later value' }.
  brokenBy(later) {
    const broken = [...this].filter(([name, value]) => later.get(name) !== value);
    return Object.fromEntries(
      broken.map(([name, value]) => [name, `${JSON.stringify(value)} -> ${JSON.stringify(later.get(name))}`]),
    );
  }
}
