// Two users of Desk, in Chromium and at different gateways. They keep browsing, chatting and watching.
//   node users.mjs HOST:PORT HOST:PORT CHANNEL...
// Each line of input, 'begin' or 'end', is answered with a line of JSON about both: where they are, or what they saw in between.
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { chromium } from 'playwright-core';
import { balance } from './balancer.mjs';

const PATIENCE_MS = 120_000;
const PACE_MS = 1000;
const [gatewayA, gatewayB, ...channels] = process.argv.slice(2);

class User {
  basket = [];
  /** By channel: the highest count, when it came, and the longest wait for a higher one. */
  heard = Object.fromEntries(channels.map(channel => [channel, { count: 0, at: 0, longest: 0 }]));
  loads = [];

  constructor(name, other) {
    this.name = name;
    this.other = other;
  }

  get heading() {
    return [this.name, 'has', ...this.basket].join(' ');
  }

  async signIn(gateways) {
    const baseURL = `https://desk.example:${await balance(gateways)}`;
    // Small, since drawing takes the processors from the sites.
    const context = await browser.newContext({ baseURL, ignoreHTTPSErrors: true, viewport: { width: 400, height: 200 } });
    context.setDefaultTimeout(PATIENCE_MS);
    await context.exposeFunction('hear', (channel, count) => this.hear(channel, count));
    await context.addInitScript(() => new MutationObserver(
      () => document.querySelectorAll('output').forEach(output => hear(output.id, Number(output.value))),
    ).observe(document, { subtree: true, childList: true, characterData: true }));
    for (const tab of ['form', 'chat', 'board']) this[tab] = this.watch(await context.newPage(), tab);
    await this.form.goto('/');
    await this.send(this.name);
    await this.buy('tea');
    await this.chat.goto(`/chat.html?with=${this.other}`);
    await this.board.goto(`/board?of=${this.other}`);
    this.repeat(() => this.chat.evaluate(other => connection.invoke('Say', other), this.other).catch(() => {}));
    this.repeat(() => this.loading = this.load());
  }

  async begin() {
    await this.hearAll();
    const page = await this.form.goto('/');
    this.loads = [];
    for (const one of Object.values(this.heard)) one.longest = 0;
    const site = await page.headerValue('Site');
    return { site, server: await this.chat.evaluate(() => connection.invoke('Server')) };
  }

  async end() {
    const silent = await this.hearAll();
    await this.loading;
    const item = `item${this.basket.length}`;
    const afterForm = await this.buy(item);
    await this.board.click('button');
    return {
      release: await this.form.title(),
      form: afterForm === this.heading ? 'accepted' : afterForm,
      blazor: await this.board.getByText(/Clicked [1-9]/).waitFor().then(() => 'interactive', () => 'dead'),
      silent,
      longestWaits: Object.fromEntries(channels.map(channel => [channel, seconds(this.heard[channel].longest)])),
      pages: this.loads.length,
      slowestPage: seconds(Math.max(...this.loads.map(load => load.took))),
      failedPages: this.loads.map(load => load.failure).filter(Boolean),
      wrongPages: this.loads.map(load => load.wrong).filter(Boolean),
    };
  }

  /** Logs what the browser's own tools would show of a tab's troubles. */
  watch(page, tab) {
    const log = text => console.error(`${new Date().toISOString()} ${this.name}'s ${tab}: ${text.replace(/id=[\w.~%-]+/, 'id=…')}`);
    page.on('requestfailed', request => log(`${request.url()} failed: ${request.failure().errorText}`));
    page.on('response', response => response.status() >= 400 && log(`${response.url()} answered ${response.status()}`));
    page.on('console', message => message.type() === 'error' && log(message.text().split('\n')[0]));
    return page;
  }

  async repeat(act) {
    while (true) await Promise.all([act(), pause(PACE_MS)]);
  }

  hear(channel, count) {
    const one = this.heard[channel];
    if (!one || count <= one.count) return;
    Object.assign(one, { count, at: Date.now(), longest: Math.max(one.longest, Date.now() - one.at) });
  }

  /** Waits for news on every channel. Returns those that stay silent. */
  async hearAll() {
    const asked = Date.now();
    const silent = () => channels.filter(channel => this.heard[channel].at <= asked);
    while (silent().length > 0 && Date.now() - asked < PATIENCE_MS) await pause(100);
    return silent();
  }

  /** The page may be from before a purchase that is under way. */
  async load() {
    const [began, before, load] = [Date.now(), this.earlierHeading ?? this.heading, {}];
    try {
      const [status, page] = await this.chat.evaluate(() => fetch('/').then(async response => [response.status, await response.text()]));
      const heading = page.match(/<h1>(.*)<\/h1>/)?.[1];
      if (status !== 200) load.failure = `status ${status}`;
      else if (heading !== before && heading !== this.heading) load.wrong = heading;
    } catch (error) {
      load.failure = error.message.split('\n')[0];
    }

    this.loads.push({ ...load, took: Date.now() - began });
  }

  async buy(item) {
    this.earlierHeading = this.heading;
    this.basket.push(item);
    const heading = await this.send(item);
    this.earlierHeading = null;
    return heading;
  }

  /** Submits the form that the tab has had since it was loaded. Returns the next page's heading, or what else it shows. */
  async send(text) {
    await this.form.fill('[name=text]', text);
    const [response] = await Promise.all([this.form.waitForNavigation(), this.form.click('button')]);
    return response.ok() ? this.form.textContent('h1') : `status ${response.status()}`;
  }
}

const seconds = milliseconds => Math.round(milliseconds / 100) / 10;
const args = ['--no-sandbox', '--disable-gpu', '--host-resolver-rules=MAP desk.example 127.0.0.1, MAP * ~NOTFOUND'];
// Playwright's own handler would close the browser, and leave this process running.
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args, handleSIGTERM: false });
const [ann, bob] = [new User('ann', 'bob'), new User('bob', 'ann')];
await ann.signIn([gatewayA, gatewayB]);
await bob.signIn([gatewayB, gatewayA]);
for await (const order of createInterface({ input: process.stdin })) {
  const answers = await Promise.all([ann, bob].map(user => order === 'begin' ? user.begin() : user.end()));
  console.log(JSON.stringify({ ann: answers[0], bob: answers[1] }));
}

await browser.close();
process.exit();
