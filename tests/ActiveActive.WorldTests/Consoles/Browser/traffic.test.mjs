// What moves callers and groups: each button, its question, its effect, its way back.
import assert from 'node:assert/strict';
import {
  admin, buttonOf, card, isOff, onAPhone, open, pageTest, press, question, sayYes, shop, shows, underWay, until,
} from './desk.mjs';

const policy = async () => (await admin('GET', 'traffic')).policy;
const owners = expected => until(`the groups to be ${expected}`, async () => {
  const { groups } = await admin('GET', 'ownership');
  assert.deepEqual(groups.filter(g => g.owner !== (expected === 'at home' ? g.preferredSite : 'b')), []);
});

pageTest('Drain_IsAsked_AndOnlyTheGuardedKeyOrTheButtonDoesIt', async page => {
  const changes = [], focused = () => page.evaluate(() => document.activeElement.ariaLabel);
  page.on('request', request => request.method() !== 'GET' && changes.push(request.url()));
  await until('the page to count calls', async () => {
    await shop('b', 'GET', 'carts/ann');
    assert.match(await card(page, 'Who serves what now').innerText(), /Site B\n.*\n.* a second .*\d+ groups/);
  });

  await open(page, 'Drain site B', /Its callers go to site A[^]*It serves .* now[^]*It keeps its \d+ groups[^]*Press Undrain/);
  await page.keyboard.press('Enter');
  assert.equal(await focused(), 'Drain site B');
  // In one turn of the page, so that no time passes: a double click, and a key that comes with it.
  await buttonOf(page, 'Drain site B').evaluate(drain => {
    drain.click();
    document.getElementById('ask-yes').click();
    document.dispatchEvent(new KeyboardEvent('keydown', { key: 'y' }));
  });
  await buttonOf(question(page), 'Drain').click({ trial: true });
  await page.evaluate(() => document.dispatchEvent(new KeyboardEvent('keydown', { key: 'y', repeat: true })));
  assert.ok(await question(page).isVisible());
  await page.keyboard.press('Escape');
  assert.deepEqual(changes, []);

  await press(page, 'Drain site B', { asks: /Drain site B\?/, says: /Site B is drained/ });
  assert.deepEqual((await policy()).drained, ['b']);
  assert.equal(await focused(), 'Undrain site B');
  await isOff(buttonOf(page, 'Drain site A'));

  await buttonOf(page, 'Undrain site B').click();
  await buttonOf(question(page), 'Undrain').click();
  await shows(page.locator('#notice'), /Site B gets calls again/);
  assert.deepEqual((await policy()).drained, []);
  await buttonOf(page, 'Dismiss').click();
  assert.equal(await page.locator('#notice').innerText(), '');
});

pageTest('Weights_AreOffUntilChanged_AndDoNotOverwriteWhatChangedMeanwhile', async page => {
  const apply = buttonOf(page, 'Apply weights'), weight = page.getByRole('spinbutton', { name: 'Weight of site A' });
  await isOff(apply);
  await page.getByRole('slider', { name: 'Weight of site A' }).press('ArrowLeft');
  assert.ok(await apply.isEnabled());
  await buttonOf(page, 'Discard').click();
  assert.deepEqual([await apply.isEnabled(), await weight.inputValue()], [false, '100']);

  await weight.fill('300');
  await open(page, 'Apply weights', /site A 75 %, site B 25 %/);
  await admin('PUT', 'traffic', { weights: { a: 1, b: 1 } });
  assert.match(await sayYes(page), /The policy is at version \d+ .* meanwhile/);
  await press(page, 'Apply weights', { asks: /Apply the weights of now again: a=1 b=1/, says: /site A 75 %/ });
  assert.deepEqual((await policy()).weights, { a: 300, b: 100 });
  await isOff(apply);

  await press(page, 'Send callers to their own site', { asks: /The weights are removed/, says: /Callers go to their own site/ });
  assert.deepEqual((await policy()).weights, {});
}, onAPhone);

pageTest('Rules_InForce_AreListedAndExplained', async page => {
  const explain = card(page, 'Who would serve a call?');
  await admin('PUT', 'traffic', { rules: [
    { name: 'freeze', match: { route: '/shop/products' }, forbid: 'writes' },
    { name: 'acme-in-b', match: { tenant: 'acme' }, site: 'b', only: true },
  ] });
  await shows(card(page, 'Traffic'),
    /1\. freeze\s+route \/shop\/products\s+nowhere when they write\s+2\. acme-in-b\s+tenant acme\s+site B only/);

  await explain.getByLabel('Grain type').fill('shop.cart');
  await explain.getByLabel('Key').fill('ann');
  await explain.getByText('More about the call').click();
  await explain.getByLabel('Headers').fill('Tenant');
  await buttonOf(explain, 'Explain').click();
  await shows(explain, /A header is a name and a value/);
  await explain.getByLabel('Headers').fill('Tenant: acme');
  await until('the explanation', async () => {
    const answered = page.waitForResponse('**/explain');
    await buttonOf(explain, 'Explain').click();
    assert.equal((await (await answered).json()).site, 'b');
  });

  await shows(explain, /Site B: rule 'acme-in-b' gives this call to site b[^]*Rule 'freeze' does not hold/);
  await admin('PUT', 'traffic', { rules: [] });
});

pageTest('Shift_UnderWay_ShowsItsProgressAndIsStoppedAndTakenBack', async page => {
  await admin('POST', 'traffic/shift', {
    to: 'b', share: [30, 100], everySeconds: 3600, force: true, maxFailedPercent: 100, maxMilliseconds: 600_000, maxLagSeconds: 86_400,
  });
  await shows(underWay(page), /Shift to site B step 1 of 2 \(30, 100 %\): it has 30 % of the calls/);
  assert.equal(await page.getByRole('progressbar', { name: 'Shift to site B' }).evaluate(bar => bar.position), 0.5);

  await press(page, 'Stop the shift', { asks: /keeps the share that it has: now 30 %/, says: /The shift is stopped/ });
  assert.equal((await policy()).shift.phase, 'stopped');
  await shows(card(page, 'Traffic'), /shift-to-b[^]*The shift to site B was stopped: it has 30 %/);

  await press(page, 'Take the shift back', { asks: /from 30 % to 0 %/, says: /taken back/ });
  assert.deepEqual((await policy()).rules ?? [], []);
});

pageTest('MoveAllHere_SaysHowManyGroups_AndHasItsWayBack', async page => {
  await admin('POST', 'ownership/move', { back: true });
  await owners('at home');
  const { groups } = await admin('GET', 'ownership'), moving = `${groups.filter(g => g.owner === 'a').length} groups of ${groups.length}`;
  await isOff(buttonOf(page, 'Move all back'));

  await press(page, 'Move all here: site B', { asks: new RegExp(`${moving} will move[^]*Move all back`), says: /Site B owns all groups/ });
  await owners('at b');
  await isOff(buttonOf(page, 'Move all here: site B'));

  await press(page, 'Move all back', { asks: new RegExp(`${moving} will move`), says: /Every group is at the site that it prefers/ });
  await owners('at home');
}, onAPhone);
