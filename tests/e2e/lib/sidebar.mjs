// What people do in the sidebar.

// Clicks a row of the menu behind the account.
export async function fromAccountMenu(page, selector) {
  if (!(await page.isVisible('#account-menu'))) await page.click('#account-button');
  await page.click(selector);
}

// The switch leaves the menu open, for what is said below it.
export async function toggleNotices(page) {
  await fromAccountMenu(page, '#notify-button');
  await page.keyboard.press('Escape');
}

// Opens the search box, also from a conversation on a phone, and types into it.
export async function find(page, text) {
  if (!(await page.isVisible('#switcher-text')))
    await page.locator('#switcher-button:visible, #search-button:visible').click();
  await page.fill('#switcher-text', text);
}

export async function searchMessages(page, words) {
  await find(page, words);
  await page.getByRole('option', { name: /^Search messages for/ }).click();
  await page.locator('#search-title', { hasText: words }).waitFor();
}

// Also from a conversation on a phone.
export async function readAll(page) {
  await page.dispatchEvent('#read-all-button', 'click');
  await page.click('#confirm-dialog [value=yes]');
}
