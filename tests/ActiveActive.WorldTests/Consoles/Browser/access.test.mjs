// Signing in, names in the audit trail, its history, and roles.
import assert from 'node:assert/strict';
import { address, admin, assertAccessible, buttonOf, card, isOff, key, pageTest, press, pretend, shows } from './desk.mjs';

const signedOut = { isSignedIn: false };

async function signIn(page, text, name = '') {
  await page.getByLabel('Key', { exact: true }).fill(text);
  await page.getByLabel('Your name').fill(name);
  await page.keyboard.press('Enter');
}

pageTest('SignIn_WithTheKeyAndAName_NamesTheChangesAndKeepsTheKeyOutOfAddresses', async page => {
  const addresses = [];
  page.on('request', request => addresses.push(request.url()));
  assert.equal((await page.goto(address)).status(), 401);
  await signIn(page, 'not-the-key-not-the-key');
  await shows(page.getByRole('alert'), /This key is wrong/);
  await assertAccessible(page, 'the page that asks for the key');
  await signIn(page, key, 'key:otto');
  await shows(page.getByRole('alert'), /a name is up to 40 letters/);

  await signIn(page, key, 'Zoë Müller');

  await shows(page.getByRole('banner'), /Zoë Müller \(break\)/);
  assert.deepEqual(addresses.filter(url => url.includes(key)), []);
  assert.equal(await page.evaluate(() => document.cookie), '');
  await press(page, 'Drain site B', { asks: /Drain site B\?/, says: /drained/ });
  await press(page, 'Undrain site B', { asks: /Undrain site B\?/, says: /gets calls again/ });
  await shows(card(page, 'Changes'),
    /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\s+Zoë Müller admin key, name not checked, 127.0.0.1\s+undrained site b/);

  await buttonOf(page, 'Sign out').click();
  await page.getByRole('heading', { name: 'Sign in to the console' }).waitFor();
  assert.equal((await page.request.get(`${address}admin/traffic`)).status(), 401);
}, signedOut);

pageTest('History_OfManyChanges_IsPagedFilteredAndLinked', async page => {
  for (let i = 0; i < 26; i++) {
    await admin('POST', 'sites/a/drain');
    await admin('POST', 'sites/a/undrain');
  }
  await admin('PUT', 'traffic', { weights: { a: 7, b: 3 } });
  await admin('PUT', 'traffic', { weights: {} });
  const history = card(page, 'History of changes'), rows = history.locator('tbody tr');
  const filter = async (label, text) => {
    await page.getByLabel(label, { exact: true }).fill(text);
    await Promise.all([page.waitForEvent('load'), buttonOf(page, 'Filter').press('Enter')]);
  };

  await page.goto(`${address}?key=not-the-key-not-the-key&view=changes`);
  await shows(page.getByRole('alert'), /The key in the address is wrong/);
  await signIn(page, key);
  await page.getByRole('link', { name: 'Older' }).waitFor();
  assert.equal(await rows.count(), 50);
  await page.getByRole('link', { name: 'Older' }).click();
  await page.getByRole('link', { name: 'Newest' }).waitFor();
  await shows(history, /Admin key by a command, 127.0.0.1\s+drained site a/);

  await filter('Name, action or target', 'bearer traffic.put');
  await shows(history, /weights a=7 b=3/);
  assert.doesNotMatch(await history.innerText(), /drained/);
  await assertAccessible(page, 'the history');
  const link = await rows.filter({ hasText: 'a=7 b=3' }).first().getByRole('link').getAttribute('href');
  await filter('To', '2001-01-01');
  await shows(history, /No such change/);

  await page.goto(address + link);
  await shows(history, /a=7 b=3[^]*before[^]*after[^]*"a": 7/i);
  assert.equal(await rows.count(), 1);
  await page.getByRole('link', { name: 'Front page' }).click();
  await page.getByRole('link', { name: 'Whole history' }).click();
  await rows.first().waitFor();
}, signedOut);

pageTest('History_WithACutBeforeTheSitesAreKnown_IsShown', async page => {
  await admin('POST', 'sites/a/undrain');
  await page.route(`${address}admin/traffic`, route => route.abort());
  await pretend(page, 'admin/audit/history*',
    ({ items }) => Object.assign(items[0], { action: 'fault.start', target: 'link:a-b', new: { kind: 'cut' } }));

  await page.goto(`${address}?view=changes`);

  await shows(card(page, 'History of changes'), /cut of the link a-b/);
});

pageTest('Buttons_BeyondTheRole_AreOffAndSayWhy', async page => {
  await pretend(page, 'session', session => Object.assign(session, { name: 'key:lena', role: 'look' }));

  await shows(page.getByRole('banner'), /lena \(look\)/);

  await isOff(buttonOf(page, 'Drain site A'));
  assert.equal(await buttonOf(page, 'Drain site A').getAttribute('title'), 'This needs the role operate');
  assert.equal(await page.locator('[data-act]:not([aria-disabled])').count(), 0);
});
