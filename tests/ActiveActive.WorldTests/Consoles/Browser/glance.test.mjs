// The four questions of the front page, for eyes, keyboards and screen readers.
import assert from 'node:assert/strict';
import { admin, assertAccessible, buttonOf, card, isOff, open, pageTest, pretend, question, shows, until } from './desk.mjs';

const LOSS = 'What would be lost if a site died now';

pageTest('FrontPage_ToAScreenReaderAndAKeyboard_HasTheFourQuestionsFirstAndEveryControlInReach', async page => {
  await shows(card(page, 'Who serves what now'), /Site A[^]*\d+ groups of strong state[^]*Site B[^]*Fail-over is off/);
  await page.getByRole('switch', { name: 'Fault buttons' }).press('Space');
  await buttonOf(page, 'Kill site B').waitFor();
  await buttonOf(page, 'Run site-loss').waitFor();

  const headings = [...(await page.getByRole('main').ariaSnapshot()).matchAll(/heading "(.+?)"/g)].map(match => match[1]);
  assert.deepEqual(headings.slice(0, 4), ['Who serves what now', 'What is wrong', LOSS, 'What is under way']);
  await page.evaluate(() => {
    window.unreached = new Set([...document.querySelectorAll('a, button, input, summary')].filter(e => e.checkVisibility()));
    document.addEventListener('focusin', event => unreached.delete(event.target));
  });
  await page.getByRole('link', { name: 'Skip to the content' }).focus();
  await until('Tab to reach everything', async () => {
    for (let i = 0; i < 30; i++) await page.keyboard.press('Tab');
    assert.deepEqual(await page.evaluate(() => [...unreached].filter(e => e.isConnected).map(e => e.outerHTML)), []);
  });

  for (const summary of await page.locator('summary').all()) await summary.press('Enter');
  await assertAccessible(page, 'the front page');
  await open(page, 'Delay the site link', /Delay the site link\?/);
  await assertAccessible(page, 'a question');
  await buttonOf(question(page), 'Cancel').click();

  await buttonOf(page, 'Theme: light or dark').press('Enter');
  await page.reload();
  await page.locator('html[data-theme=dark]').waitFor();
});

pageTest('FrontPage_WithWritesToLoseAndFailedCalls_HasNoGreenBesideThem', async page => {
  const finding = { what: 'the store of site b does not answer', remedy: 'start it', follows: ['calls go to site a'] };
  await pretend(page, 'admin/doctor', doctor => {
    doctor.findings = [{ ...finding, since: '2020-01-02T12:00:00Z' }];
    doctor.sites = [{ site: 'a', loss: 'unsafe', reasons: [finding.what] }, { site: 'b', loss: 'unknown', reasons: [] }];
  });
  await pretend(page, 'admin/traffic', traffic => { traffic.sites[0].calls.failuresPerSecond = 5.6; });
  await pretend(page, 'admin/replication', ({ sites }) => {
    Object.assign(sites[0].report?.lostIfDied ?? {}, { total: 36, isComplete: true, confirmedMillisecondsAgo: 10 });
    sites[1].report = null;
  });

  await shows(card(page, LOSS), /Site A\s+36 writes[^]*Site B\s+not known/);
  await shows(card(page, LOSS), /Without site A\s+not safe\s+the store of site b[^]*Without site B\s+not known[^]*Last good backup/);
  await shows(card(page, 'Who serves what now'), /Site A\s+failing calls/);
  await shows(card(page, 'What is wrong'), /The store of site b does not answer since 2020-01-0\d .*\s+Start it/);
  const besideFigures = [card(page, LOSS), card(page, 'Replicated state'), page.getByRole('banner'),
    page.locator('#site-a :is(.head, .seen)')];
  for (const place of besideFigures) assert.equal(await place.locator('.pill.up').count(), 0, `green in ${place}`);

  // What was unfolded stays so while the page is drawn anew.
  await page.getByText('1 thing follows from it').click();
  finding.remedy = 'start it again';
  await shows(card(page, 'What is wrong'), /Start it again[^]*calls go to site a/);
});

pageTest('StrongState_CallsCross_ShowsTheShareAndTheGrainTypesAsText', async page => {
  const pairs = [{ from: 'shop.cart', to: '<b>stock</b>', calls: 400, crossed: 200 }];
  await pretend(page, 'admin/ownership/crossings',
    all => { Object.assign(all, { calls: 800, crossed: 200, pairs, uncounted: ['site c'] }); });

  await shows(card(page, 'Strong state'), /25 % of 800 calls[^]*Not counted: site c[^]*shop.cart\s+<b>stock<\/b>\s+200\s+50 %/);
  await assertAccessible(page);
});

pageTest('FrontPage_WithAFarSite_SaysWhatTheCityWouldLoseWithoutGreen', async page => {
  const far = { site: 'c', isPromoted: false, fenced: [], behindMs: 300, lostWrites: 17, isComplete: true };
  await pretend(page, 'admin/ownership', ownership => { ownership.far = far; });
  const city = card(page, LOSS).getByRole('listitem').filter({ hasText: 'city' });

  await shows(city, /The whole city\s+at most 17 strong writes\s+site C: far site, 300 ms behind/);
  assert.equal(await city.locator('.pill.up').count(), 0);
  Object.assign(far, { isComplete: false, behindMs: null });
  await shows(city.locator('.pill.warn'), /at least 17 strong writes/);
  far.isPromoted = true;
  await shows(city, /site C is promoted/);
});

pageTest('FrontPage_WhenTheGatewayIsAway_SaysSoAndOffersNothing', async page => {
  await shows(card(page, 'Strong state'), new RegExp(`${(await admin('GET', 'ownership')).groups.length} groups`));

  await page.route('**/admin/**', route => route.abort());

  await shows(page.getByRole('alert'), /The gateway does not answer\. What you see is what it said last/);
  await isOff(buttonOf(page, 'Drain site A'));
  const colours = await page.locator('.pill.up').evaluateAll(pills => pills.map(pill => getComputedStyle(pill).color));
  assert.deepEqual([...new Set(colours)], [await page.locator('#fresh').evaluate(grey => getComputedStyle(grey).color)]);
  await assertAccessible(page, 'the page without its gateway');
  await page.unrouteAll();
  await shows(page.getByRole('banner'), /live/);
});
