// Mounts the features of the message box.

export function mountCompose() {}
