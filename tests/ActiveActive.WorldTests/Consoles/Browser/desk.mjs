// What the tests of the console share: a browser, the world in WORLD_FOLDER, and an operator's moves.
// One file by hand, beside a local world:  WORLD_FOLDER=$PWD/.world node PATH/traffic.test.mjs
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

// It measures nothing: it turns a test that would hang into one that fails.
const LAST_RESORT = Number(process.env.LAST_RESORT_MS ?? 180_000);
const CHROMIUM = process.env.CHROMIUM ?? '/usr/bin/chromium';
const WIDE = { width: 1400, height: 900 }, PHONE = { width: 390, height: 844 };

const read = name => readFileSync(join(process.env.WORLD_FOLDER, name), 'utf8');
const { gateways } = JSON.parse(read('world.json'));
export const key = read('admin.key').trim();
export const address = `${gateways.find(g => g.site === 'a').operationsUrl}/`;

async function send(url, method, body, headers) {
  const response = await fetch(url, {
    method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(LAST_RESORT),
    headers: { 'Content-Type': 'application/json', ...headers },
  });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${url} answered ${response.status}: ${text}`);
  return text && JSON.parse(text);
}
/** Asks the gateway of site a, past the page. */
export const admin = (method, path, body) => send(`${address}admin/${path}`, method, body, { Authorization: `Bearer ${key}` });
/** Calls the shop as a caller of a site. */
export const shop = (site, method, path, body) =>
  send(`${gateways.find(g => g.site === site).endpoint}/shop/${path}`, method, body, { 'Prefer-Site': site });

/** Waits until a check throws no more, and answers with what it answers. */
export async function until(what, check) {
  const end = performance.now() + LAST_RESORT;
  for (;; await pause(100)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > end) throw new Error(`waiting for ${what}: ${error.message}`);
    }
  }
}

/** A test with a page of its own, signed in unless it says otherwise. An error of the page's script, or of its policy, fails it. */
export function pageTest(name, body, { isSignedIn = true, viewport = WIDE } = {}) {
  test(name, async () => {
    const browser = await chromium.launch({ executablePath: CHROMIUM, timeout: LAST_RESORT });
    try {
      const page = await browser.newPage({ viewport }), errors = [];
      page.setDefaultTimeout(LAST_RESORT);
      page.on('pageerror', error => errors.push(error.stack));
      page.on('console', message => message.text().includes('Content Security Policy') && errors.push(message.text()));
      if (isSignedIn) await page.goto(`${address}?key=${key}`);
      await body(page).catch(error => assert.fail(`${error.stack}\n${errors.slice(0, 3).join('\n')}`));
      await page.unrouteAll({ behavior: 'ignoreErrors' });
      assert.deepEqual(errors, []);
    } finally {
      await browser.close();
    }
  });
}

export const card = (page, name) => page.getByRole('region', { name, exact: true });
export const underWay = page => card(page, 'What is under way');
export const buttonOf = (within, name) => within.getByRole('button', { name, exact: true });
export const question = page => page.getByRole('alertdialog');
export const shows = (locator, pattern) =>
  until(`the page to show ${pattern}`, async () => assert.match(await locator.innerText(), pattern));
export const isOff = locator => until(`${locator} to be off`, async () => assert.ok(await locator.isDisabled()));
const isOn = locator => until(`${locator} to be on`, async () => assert.ok(await locator.isEnabled()));

/** Presses a button by keyboard, and reads its question: every one says who is moved, and how it is undone. */
export async function open(page, name, expected, choices = {}) {
  await until(`the question of '${name}'`, async () => {
    await isOn(buttonOf(page, name));
    await buttonOf(page, name).press('Enter');
    assert.ok(await question(page).isVisible());
  });
  for (const [label, option] of Object.entries(choices)) await question(page).getByLabel(label).selectOption({ label: option });
  const text = await question(page).innerText();
  assert.match(text, /Callers\n.+\nStrong state\n.+\nTo undo it\n.+/);
  assert.doesNotMatch(text, /undefined|NaN|null|\[object/);
  assert.match(text, expected);
}

/** Says yes with the one key, and answers with what the page says afterwards. */
export async function sayYes(page) {
  await isOn(page.locator('#ask-yes'));
  await page.keyboard.press('y');
  const notice = page.locator('#notice p');
  await shows(notice, /[^…]$/);
  return notice.innerText();
}

/** A button, its question, yes, and what is said after. */
export async function press(page, name, { asks, choices, says }) {
  await open(page, name, asks, choices);
  assert.match(await sayYes(page), says);
}

/** Has the page see another answer of an endpoint than the world gives: for states that take a world long to reach. */
export function pretend(page, path, change) {
  return page.route(address + path, async route => {
    const json = await (await route.fetch()).json();
    change(json);
    await route.fulfill({ json });
  });
}

/** No finding of axe-core and nothing wider than the screen: wide and on a phone, light and dark. */
export async function assertAccessible(page, what) {
  const before = page.viewportSize();
  await page.evaluate(axe.source);
  for (const viewport of [WIDE, PHONE]) {
    await page.setViewportSize(viewport);
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
      const { violations } = await page.evaluate(() => (scrollTo(0, 0), axe.run({ resultTypes: ['violations'] })));
      const found = violations.map(v => `${v.impact} ${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`);
      assert.deepEqual(found, [], `${what}, ${colorScheme}, ${viewport.width} px:\n${found.join('\n')}`);
    }
    await until(`${what} to fit ${viewport.width} px`, async () =>
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), viewport.width));
  }
  await page.setViewportSize(before);
}

export const onAPhone = { viewport: PHONE };
