// A site is lost and comes back, by the buttons alone.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { admin, buttonOf, card, isOff, open, pageTest, press, pretend, sayYes, shows, underWay, until } from './desk.mjs';

const siteB = async () => (await admin('GET', 'failover')).sites.find(s => s.site === 'b');
const setMode = (page, Mode, asks) => press(page, 'Change the mode', { choices: { Mode }, asks, says: new RegExp(`is ${Mode}`) });

// Also after a failure: the other files need both sites.
const { policy: { sites, ...usual } } = await admin('GET', 'failover');
after(async () => {
  await admin('PUT', 'failover', usual);
  for (const { id, state } of await admin('GET', 'faults')) if (state === 'active') await admin('DELETE', `faults/${id}`);
  await until('the groups to be at home', async () => {
    assert.deepEqual((await admin('POST', 'ownership/move', { back: true })).items.filter(move => !move.moved), []);
  });
});

pageTest('Question_WhoseGroundChangesWhileItIsOpen_DoesNothing', async page => {
  await open(page, 'Change the mode', /None move now/, { Mode: 'off' });

  await pretend(page, 'admin/failover', ({ sites }) => Object.assign(sites.find(s => s.site === 'b'), { phase: 'lost', share: 0 }));
  await shows(page.locator('#failover'), /Site B: lost/);

  assert.match(await sayYes(page), /Nothing was done: things changed/);
});

pageTest('Failover_OfASiteThatIsKilled_IsApprovedReturnedStoppedAndGivenBack', async page => {
  // Quick decisions, and a return that stays at its first step whatever the machine does.
  await admin('PUT', 'failover', {
    lostAfterSeconds: 1, backAfterSeconds: 1, share: [50, 100], everySeconds: 3600, maxFailedPercent: 100, maxMilliseconds: 600_000,
  });
  await isOff(buttonOf(page, 'Take callers away: site B'));
  await setMode(page, 'assisted', /The gateways propose[^]*Set it to off again/);

  await page.getByRole('switch', { name: 'Fault buttons' }).check();
  await press(page, 'Kill site B', { asks: /Every silo/, choices: { 'Ends by itself after': '5 min' }, says: /has begun/ });
  await shows(card(page, 'Fail-over'), /Site B: loss-proposed[^]*because: .+[^]*now: an operator has to approve it/);
  await until("the doctor's findings", async () => {
    const [{ what }] = (await admin('GET', 'doctor')).findings;
    assert.ok((await card(page, 'What is wrong').innerText()).toLowerCase().includes(what.toLowerCase()), what);
  });
  await press(page, 'Approve', { asks: /Approve that site B is lost\?[^]*Another site takes over/, says: /approved/ });
  assert.equal((await siteB()).phase, 'lost');
  await press(page, 'Give callers back', { asks: /in steps of 50, 100 %/, says: /is not ready for its callers/ });

  await press(page, 'End now: kill of site B', { asks: /started again/, says: /has ended/ });
  // A site that has just started may lack something again, and the proposal is taken back for that time.
  await until('the return to be approved', async () => {
    await open(page, 'Approve', /Approve that site B gets its callers back\?/);
    assert.match(await sayYes(page), /approved/);
  });
  await shows(underWay(page), /Callers return to site B .*now: it has 50 % of its callers/);

  await press(page, 'Stop the return: site B', { asks: /Take the callers away from site B\?/, says: /counts as lost/ });
  assert.equal((await siteB()).share, 0);
  await until('the callers to be given back', () => press(page, 'Give callers back', { asks: /site B/, says: /Callers return/ }));
  assert.equal((await siteB()).phase, 'returning');

  await setMode(page, 'off', /Site B gets all its callers back at once[^]*then press “Take callers away” for site B/);
  await setMode(page, 'manual', /None move now/);
  await press(page, 'Take callers away: site B', { asks: /Its callers go to site A[^]*Give callers back/, says: /counts as lost/ });
  await shows(card(page, 'Who serves what now'), /Site B\s+counts as lost/);
});
