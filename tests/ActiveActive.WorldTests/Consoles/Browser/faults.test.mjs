// What breaks things: drills, faults behind their switch, and the conflict that a cut leaves.
import assert from 'node:assert/strict';
import { admin, assertAccessible, buttonOf, card, isOff, open, pageTest, press, sayYes, shop, shows, underWay, until } from './desk.mjs';

const arm = page => page.getByRole('switch', { name: 'Fault buttons' }).check();
const activeFaults = async () => (await admin('GET', 'faults')).filter(f => f.state === 'active').map(f => `${f.kind} ${f.target}`);
const LONG = { 'Ends by itself after': '5 min' };

async function end(page, fault) {
  await press(page, `End now: ${fault}`, { asks: /Begin the fault again/, says: /has ended/ });
  await until(`the end of the ${fault}`, async () => assert.deepEqual(await activeFaults(), []));
}

// The world's Drills:Folder is the one beside this file.
pageTest('Drill_PractisedOrRun_IsAskedShowsItsStepsAndIsStopped', async page => {
  await isOff(buttonOf(page, 'Run fail-back'));
  await arm(page);
  for (const [verb, isPractice, asks] of [['Practise', true, /really move them/], ['Run', false, /Its faults are real/]]) {
    // It is refused while something is missing, as for a moment after the one before.
    await until('the drill to begin', async () => {
      await open(page, `${verb} long-move`, asks, { Site: 'Site B' });
      assert.match(await sayYes(page), /long-move has begun/);
    });
    const { run } = await admin('GET', 'drills');
    assert.deepEqual([run.drill, run.isPractice], ['long-move', isPractice]);
    await shows(underWay(page), /long-move step 2 of 2/);

    await press(page, 'Stop the drill', { asks: /everything is put back/, says: /puts everything back/ });
    // As the consoles of others would, which have not heard of it yet.
    await until('the drill to end', () => assert.rejects(admin('DELETE', 'drills?putBack=true'), /no drill runs/));
    assert.equal((await admin('GET', 'drills')).run.givenUpBy, undefined);

    await shows(card(page, 'Drills'), new RegExp(`lately\\s+${isPractice ? 'practice: ' : ''}aborted`, 'i'));
    await until('site b to own groups again', async () => assert.ok((await admin('GET', 'ownership')).groups.some(g => g.owner === 'b')));
  }
});

pageTest('Cut_LeavesWritesToLoseAndAConflict_WhoseValueIsBroughtBack', async page => {
  const product = `products/cup-${Date.now()}`, nameAt = async site => (await shop(site, 'GET', product)).name;
  await arm(page);
  await press(page, 'Cut the site link', { asks: /Nothing crosses[^]*after 5 min/, choices: LONG, says: /has begun/ });
  assert.deepEqual(await activeFaults(), ['cut link:a-b']);
  const pauses = [];
  for (const target of ['hub-a', 'hub-b']) pauses.push(await admin('POST', 'faults', { kind: 'pause', target, durationSeconds: 300 }));
  for (const site of ['a', 'b'])
    await until(`a write at ${site}`, () => shop(site, 'PUT', product, { name: `Cup ${site}`, priceCents: 9 }));

  await shows(card(page, 'What would be lost if a site died now'), /Site A\s+(at least )?[1-9]\d* writes?/);
  for (const { id } of pauses) await admin('DELETE', `faults/${id}`);
  await end(page, 'cut of the site link');

  const bringBack = page.getByRole('button', { name: new RegExp(`^Bring back .*Cup.*${product.slice(9)}`) }).first();
  const label = await bringBack.getAttribute('aria-label'), [discarded] = /Cup [ab]/.exec(label);
  await assertAccessible(page, 'the front page with drills, faults and a conflict');
  await press(page, label, { asks: /is written again[^]*The merge had kept .*Cup/, says: /is back/ });
  await shows(card(page, 'Conflicts'), /brought back \d/);
  await until('both sites to show it', async () => assert.deepEqual([await nameAt('a'), await nameAt('b')], [discarded, discarded]));
});

pageTest('Faults_BehindTheirSwitch_AreAskedBegunAndEnded', async page => {
  await shows(card(page, 'Faults'), /switched off/);
  assert.equal(await page.getByRole('button', { name: /^(Kill|Pause|Stall|Cut|Delay) / }).count(), 0);
  await arm(page);
  await isOff(buttonOf(page, 'Kill gateway-a'));

  for (const [name, fault, active] of [
    ['Delay the site link', 'delay of the site link', 'delay link:a-b'], ['Pause arbiter-b', 'pause of arbiter-b', 'pause arbiter-b'],
    ['Stall b-1', 'stall of b-1', 'stall b-1'],
  ]) {
    await press(page, name, { asks: /\d+ groups|unknown number/, choices: LONG, says: /has begun/ });
    assert.deepEqual(await activeFaults(), [active]);
    await page.getByRole('progressbar', { name: `Fault: ${fault}` }).waitFor();
    await end(page, fault);
  }

  const arbiter = async () => (await admin('GET', 'world')).arbiters.find(a => a.name === 'arbiter-b'), { restarts } = await arbiter();
  await press(page, 'Kill arbiter-b', { asks: /The supervisor starts it again/, says: /has begun/ });
  await until('the arbiter to start again', async () => assert.ok((await arbiter()).restarts > restarts));

  await page.reload();
  await shows(card(page, 'Faults'), /switched off/);
});
