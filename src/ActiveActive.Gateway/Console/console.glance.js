// The first three questions of the front page: who serves what, what is wrong, what would be lost.

// Writes that the other site has not confirmed for longer are not just on their way.
const CONFIRMED_WITHIN = 5000;

// How a site stands, in one word and its tone. Green only when nothing beside it says otherwise.
function standing(site) {
  const status = state.world.sites.find(s => s.site === site)?.status ?? 'unknown', route = routeOf(site);
  const phase = state.failover.sites.find(s => s.site === site)?.phase;
  if (status === 'down' || route.health === 'down') return ['down', 'down'];
  if (phase === 'lost' || phase === 'return-proposed') return ['counts as lost', 'down'];
  if (status !== 'up') return [status, 'warn'];
  if (route.drained) return ['drained', 'warn'];
  if (route.share < 100) return [`at ${route.share} % of its callers`, 'warn'];
  if (flow(site).failed > 0) return ['failing calls', 'warn'];
  return troublesOf(site).length > 0 ? ['giving way', 'warn'] : ['up', 'up'];
}

function servingCard() {
  const total = allCalls(), orphans = allGroups().filter(g => !g.isLive), rules = state.traffic.policy.rules ?? [];
  const row = site => {
    const { perSecond } = flow(site), share = total > 0 ? ` (${number(perSecond * 100 / total)} %)` : '';
    return h('li', null, h('strong', null, siteTitle(site)), pill(...standing(site)),
      h('span', null, `${callsOf(site)}${share}, ${groupsInWords(groupsOf(site))} of strong state`));
  };
  return [heading('serving', 'Who serves what now'), h('ul', { class: 'list' }, siteIds().map(row)),
    orphans.length > 0 && h('p', null, pill(`${plural(orphans.length, 'group has', 'groups have')} no owner`, 'down')),
    note(rules.length > 0 && `${plural(rules.length, 'rule comes', 'rules come')} first. `, weightsInWords(state.traffic.policy.weights),
      ` Fail-over is ${state.failover.policy.mode}.`)];
}

// Causes come from the doctor and from nowhere else, so that this page and the command line cannot disagree.
function wrongCard() {
  const findings = state.doctor?.findings;
  const item = f => h('div', { class: 'finding' },
    h('p', null, h('strong', null, capital(f.what)), f.since && muted(` ${since(f.since)}`)), h('p', null, capital(f.remedy)),
    f.follows.length > 0 && h('details', null, h('summary', null, `${plural(f.follows.length, 'thing follows', 'things follow')} from it`),
      h('ul', null, f.follows.map(text => h('li', null, text)))));
  const notes = state.doctor?.notes ?? [];
  return [heading('wrong', 'What is wrong', findings?.length > 0 && pill(plural(findings.length, 'thing'), 'down')),
    !findings ? notKnown('doctor') : findings.length === 0 ? h('p', null, 'Nothing.') : findings.map(item),
    notes.length > 0 && h('details', null, h('summary', null, `${plural(notes.length, 'note')} on what is over or needs nothing`),
      h('ul', null, notes.map(n => h('li', null, capital(n.what), muted(` (${n.remedy})`)))))];
}

// What only this site has: a figure, its tone, and what else there is to say.
function lossOf(site) {
  const report = reportOf(site), alone = allGroups().filter(g => g.inSync.length === 1 && g.inSync[0] === site);
  const lost = report?.lostIfDied, waited = Math.max(lost?.confirmedMillisecondsAgo ?? 0, lost?.unconfirmedMilliseconds ?? 0);
  const isLate = lost?.total > 0 && waited > CONFIRMED_WITHIN;
  const isStuck = report?.outbox.oldestMilliseconds > CONFIRMED_WITHIN || (lost?.total > 0 && !siteIds().every(reportOf));
  const areGroupsKnown = Boolean(state.ownership) && (allGroups().length > 0 || state.ownership.unknown.length === 0);
  const writes = !lost ? 'not known' : !lost.isComplete ? `at least ${plural(lost.total, 'write')}`
    : lost.total > 0 ? plural(lost.total, 'write') : alone.length > 0 || !areGroupsKnown ? 'no replicated writes' : 'nothing';
  const notes = [
    lost?.total > 0 && lost.types.filter(t => t.outboxGrains + t.unconfirmedEvents > 0)
      .map(t => `${number(t.outboxGrains + t.unconfirmedEvents)} of ${t.type}`).join(', '),
    isLate && `not confirmed for ${duration(waited)}`,
    alone.length > 0 && `the latest writes of ${groupsInWords(alone)} of strong state, which only its store has`,
    !areGroupsKnown && 'of strong state it is not known',
    lost?.powerLossTakesMore && (report.store.durability === 'unknown' ? 'whether a loss of power takes more is unknown'
      : 'more after a loss of power: its store does not flush each write'),
  ].filter(Boolean);
  const isBad = !lost?.isComplete || isLate || isStuck || alone.length > 0;
  return { writes, notes, tone: isBad ? 'warn' : lost.total > 0 || notes.length > 0 ? 'plain' : 'up' };
}

function lossCard() {
  const row = site => {
    const { writes, notes, tone } = lossOf(site);
    return h('li', null, h('strong', null, siteTitle(site)), pill(writes, tone), muted(notes.join('; ')));
  };
  return [heading('loss', 'What would be lost if a site died now'), h('ul', { class: 'list' }, siteIds().map(row), cityRow()),
    !state.replication && notKnown('replication'), outlook()];
}

const VERDICTS = { safe: ['the rest goes on', 'up'], unsafe: ['not safe', 'warn'], unknown: ['not known', 'warn'] };

// The doctor's word on the loss of each site, and on what runs out with time.
function outlook() {
  if (!state.doctor) return false;
  const { sites = [], firstCertificate: first, backup } = state.doctor, day = at => new Date(at).toLocaleDateString();
  const row = ({ site, loss, reasons }) => h('li', null,
    h('strong', null, `Without ${siteName(site)}`), pill(...VERDICTS[loss]), muted(reasons[0] ?? ''));
  const last = !backup?.isKnown ? 'not known' : backup.last ? `${duration(new Date(state.doctor.at) - new Date(backup.last))} ago` : 'none';
  return [h('ul', { class: 'list' }, sites.map(row)),
    note(`Last good backup: ${last}.`, first && ` The first certificate ends on ${day(first.at)}: that of ${first.of}.`)];
}

// With a far site: the strong writes that only the city has. Its replicated ones are in the rows of its sites.
function cityRow() {
  const far = state.ownership?.far;
  if (!far) return false;
  if (far.isPromoted) return h('li', null, h('strong', null, 'The city'), pill(`${siteName(far.site)} is promoted`, 'warn'));
  const writes = `${far.isComplete ? 'at most' : 'at least'} ${plural(far.lostWrites, 'strong write')}`;
  const [standing, tone] = farStanding(far);
  const lossTone = !far.isComplete || tone === 'warn' ? 'warn' : far.lostWrites > 0 ? 'plain' : 'up';
  return h('li', null, h('strong', null, 'The whole city'), pill(writes, lossTone),
    muted([`${siteName(far.site)}: ${standing}`, far.trouble].filter(Boolean).join('; ')));
}

// One line for the top of the page, which a screen reader says when it changes: so it has no figures that move.
function summary() {
  if (!state.world) return pill('Connecting …');
  if (state.error) return pill('Not known how things stand', 'down');
  const odd = siteIds().map(site => [site, ...standing(site)]).filter(([, , tone]) => tone !== 'up');
  const tone = odd.some(([, , t]) => t === 'down') ? 'down' : 'warn';
  if (odd.length > 0) return pill(odd.map(([site, word]) => `${siteTitle(site)}: ${word}`).join(', '), tone);
  if (state.doctor?.findings.length > 0) return pill('Something is wrong', 'warn');
  if (underWay().length > 0) return pill('Something is under way', 'warn');
  const isSafe = state.doctor && (state.doctor.sites ?? []).every(site => site.loss === 'safe');
  return pill('All sites serve', isSafe && siteIds().every(site => lossOf(site).tone === 'up') ? 'up' : 'plain');
}
