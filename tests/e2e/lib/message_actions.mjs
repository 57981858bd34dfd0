// What people do with a message by mouse.

// Opens the menu of a message, which is a locator, and resolves to that menu.
export async function openMenuOf(message) {
  await message.hover();
  await message.locator('[data-action=more]').click();
  const menu = message.page().locator('#action-sheet');
  await menu.waitFor();
  return menu;
}

// Chooses an action by its label, in the message's bar or else in its menu.
export async function act(message, name) {
  await message.hover();
  const inBar = message.locator('.actions').getByRole('button', { name, exact: true });
  const button =
    (await inBar.count()) > 0 ? inBar : (await openMenuOf(message)).getByRole('button', { name, exact: true });
  await button.click();
}

// Resolves to the labels in a message's menu, and closes it again.
export async function menuLabels(message) {
  const menu = await openMenuOf(message);
  const labels = await menu.locator('button > span').allTextContents();
  await message.page().keyboard.press('Escape');
  await menu.waitFor({ state: 'detached' });
  return labels;
}
