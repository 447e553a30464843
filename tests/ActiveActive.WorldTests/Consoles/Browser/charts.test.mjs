// The charts: what the world did, a whole day of it, and values by pointer and by keyboard.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { address, admin, assertAccessible, buttonOf, card, pageTest, pretend, shop, shows, until } from './desk.mjs';

const chart = (page, title) => page.getByRole('slider', { name: `${title}, over time` });
const valuesOf = (page, column) => page.locator(`#chart-${column} .chart-values`);

/** As many points and marks as a gateway ever tells. Site B is away for an hour, and A would lose 1,204 writes at its end. */
function aDay(history) {
  const at = Array.from({ length: 720 }, (_, i) => 1_800_000_000 + i * 120), isOut = i => i >= 360 && i < 390;
  const iso = seconds => new Date(seconds * 1000).toISOString(), column = value => at.map((_, i) => value(i));
  const site = (name, value) => ({
    site: name, calls: column(value), failures: column(i => i === 360 ? 12 : 0), milliseconds: column(i => value(i) ? 3 + i % 5 : null),
    lagMilliseconds: column(i => isOut(i) ? (i - 359) * 120_000 : 40), lost: column(i => i === 389 && name === 'a' ? 1204 : 0) });
  const drills = Array.from({ length: 199 }, (_, i) => ({ kind: 'drill', text: 'silo-loss', from: iso(at[i]), to: iso(at[i] + 40) }));
  Object.assign(history, {
    stepSeconds: 120, at, sites: [site('a', i => isOut(i) ? 900 : 450), site('b', i => isOut(i) ? 0 : 440)],
    marks: [...drills, { kind: 'fail-over', text: 'site b is lost', from: iso(at[360]), to: iso(at[389]) }] });
}

pageTest('Charts_OfARealWorld_ShowItsCallsAndMarkADrain', async page => {
  const elsewhere = [];
  page.on('request', request => request.url().startsWith(address) || elsewhere.push(request.url()));
  await admin('POST', 'sites/b/drain');
  try {
    await until('a sample with calls and the drain', async () => {
      await shop('a', 'GET', 'carts/charts');
      await buttonOf(page, 'Last hour').click();
      assert.match(await valuesOf(page, 'calls').innerText({ timeout: 1000 }), /Site A (?!0 )[\d.]+ .*drain: site b/s);
    });
  } finally {
    await admin('POST', 'sites/b/undrain');
  }

  await shows(valuesOf(page, 'lost'), /Site A \d+\s+Site B \d+/);
  assert.equal(await card(page, 'Charts').getByRole('slider').count(), 5);
  assert.deepEqual(elsewhere, []);
});

pageTest('Charts_OfADay_TellValuesAndMarksToPointerAndKeyboard', async page => {
  await pretend(page, 'admin/history?last=24h', aDay);
  await buttonOf(page, 'Last day').press('Enter');
  await page.locator('#charts[data-shows="24h"]').waitFor();
  assert.equal(await buttonOf(page, 'Last day').getAttribute('aria-pressed'), 'true');
  await shows(card(page, 'Charts'), /192 earlier[^]*fail-over: site b is lost/);

  const area = page.locator('#chart-calls .u-over'), { width } = await area.boundingBox();
  await area.hover({ position: { x: width * 375 / 719, y: 20 } });
  await shows(valuesOf(page, 'calls'), /Site A 900\s+Site B 0 .*fail-over: site b is lost/s);
  await shows(valuesOf(page, 'milliseconds'), /Site B — /);
  await page.mouse.move(0, 0);
  await shows(valuesOf(page, 'calls'), /Site A 450\s+Site B 440/);

  const lost = chart(page, 'Writes lost if it died');
  for (const key of [...Array(11).fill('PageDown'), 'ArrowLeft', 'ArrowRight']) await lost.press(key);
  await until('the reader to be told', async () => assert.match(await lost.getAttribute('aria-valuetext'), /^Site A 1,204 Site B 0 /));
  await shows(valuesOf(page, 'lagMilliseconds'), /Site A 60 min/);
  await assertAccessible(page, 'a day of charts');
});

test('ChartLibrary_InTheGateway_IsThatOfThePackage', () => {
  const read = path => readFileSync(new URL(path, import.meta.url), 'utf8').replaceAll('\r\n', '\n');
  for (const file of ['dist/uPlot.iife.min.js', 'dist/uPlot.min.css', 'LICENSE']) {
    const kept = `../../../../src/ActiveActive.Gateway/Console/uplot/${file.replace('dist/', '')}`;
    assert.ok(read(kept) === read(`node_modules/uplot/${file}`), `copy node_modules/uplot/${file} to ${kept}`);
  }
});
