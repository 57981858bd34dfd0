// Mounts the features of files and search.

export function mountFiles() {}
