// Faults of a local world. What begins one stands behind a switch, which is off whenever the page is loaded.
const areFaultsArmed = () => $('faults-switch').checked;
// The history names links before the sites are known.
const targetName = target => target.startsWith('site:') ? siteName(target.slice(5))
  : !target.startsWith('link:') ? target : state.traffic?.sites.length === 2 ? 'the site link' : `the link ${target.slice(5)}`;
const FAULTS = {
  pause: { verb: 'Pause', does: 'The process is halted and answers nobody.' },
  stall: { verb: 'Stall', does: 'Its connections to the other silos stay open and carry nothing. Its cluster will declare it dead.' },
  kill: { verb: 'Kill', does: 'The process ends at once, without warning.' },
  cut: { verb: 'Cut', does: 'Nothing crosses between the sites over the site link, in either direction.' },
  delay: { verb: 'Delay', does: 'Everything crosses the site link later, in both directions.' },
};
const faultName = ({ kind, target }) => `${kind} of ${targetName(target)}`;
const isOneBlow = ({ kind, target }) => kind === 'kill' && !target.startsWith('site:');

function faultTasks() {
  return (state.faults ?? []).filter(fault => fault.state === 'active').map(fault => {
    const begin = new Date(fault.since), end = new Date(fault.until);
    return {
      id: `fault-${fault.id}`, title: `Fault: ${faultName(fault)}`, done: Math.round(serverNow() - begin), of: end - begin,
      text: `ends in ${duration(Math.max(1000, end - serverNow()))}`,
      buttons: actButton('End now', 'fault-end', { id: fault.id }, { label: `End now: ${faultName(fault)}` }),
    };
  });
}

function faultButton(kind, target, { isShort, off } = {}) {
  const { verb } = FAULTS[kind], label = `${verb} ${targetName(target)}`;
  return actButton(isShort ? verb : label, 'fault', { kind, target },
    { kind: `${isShort ? 'small' : ''} ${kind === 'kill' ? 'danger' : ''}`, label, off });
}

function faultButtons() {
  const sites = siteIds(), links = sites.flatMap((site, i) => sites.slice(i + 1).map(other => `link:${site}-${other}`));
  const ofProcess = p => {
    const off = p.name === state.traffic.gateway ? 'It serves this page' : (p.status === 'down' || isNothing(p.pid)) && 'It is down';
    const kinds = p.kind === 'silo' ? ['pause', 'stall', 'kill'] : ['pause', 'kill'];
    return h('li', null, p.name, spring(), kinds.map(kind => faultButton(kind, p.name, { isShort: true, off })));
  };
  return [
    h('div', { class: 'row' }, links.flatMap(link => [faultButton('cut', link), faultButton('delay', link)]),
      sites.map(site => faultButton('kill', `site:${site}`))),
    h('ul', { class: 'list columns' }, allProcesses().filter(p => !isNothing(p.pid) || p.status === 'down').map(ofProcess))];
}

function faultsBody() {
  if (!state.faults) return notKnown('faults');
  const over = state.faults.filter(fault => fault.state !== 'active').slice(-4).reverse();
  const item = fault => h('li', null, pill(fault.state, fault.state === 'failed' ? 'down' : 'plain'), faultName(fault),
    muted(fault.detail), spring(), muted(moment(fault.since)));
  return [h('div', { class: 'stack' }, areFaultsArmed() ? faultButtons() : note('The buttons that break things are switched off.')),
    over.length > 0 && h('div', null, h('h3', null, 'Lately'), h('ul', { class: 'list' }, over.map(item)))];
}
$('faults-switch').checked = false;
$('faults-switch').addEventListener('change', () => render());

function faultReach(target) {
  if (target.startsWith('link:')) return {
    callers: `${siteIds().length > 2 ? 'All' : 'Both'} sites go on, with ${callsInWords(allCalls())} now. `
      + 'Replicated writes still cross through the hubs.',
    groups: `Writes to ${groupsInWords(allGroups())} may wait for the other site.`,
  };
  const process = allProcesses().find(p => p.name === target), site = process?.site ?? target.slice(5);
  const isOfASite = siteIds().includes(site), groups = groupsOf(site);
  return {
    callers: `${isOfASite ? `${siteTitle(site)} serves ${callsOf(site)}` : `The sites serve ${callsInWords(allCalls())}`} now. `
      + 'Calls may wait, fail or go elsewhere.',
    groups: `Up to ${groupsInWords(isOfASite ? groups : allGroups())} may pause or change their owner.`,
  };
}

ACTS.fault = {
  role: 'break',
  choices: fault => [
    !isOneBlow(fault) && {
      name: 'seconds', label: 'Ends by itself after', chosen: 30, options: [5, 10, 30, 60, 300].map(s => [s, duration(s * 1000)]),
    },
    fault.kind === 'delay' && {
      name: 'delay', label: 'One-way delay', chosen: 50, options: [20, 50, 200, 1000].map(d => [d, duration(d)]),
    },
  ].filter(Boolean),
  question: ({ kind, target }, { seconds, delay }) => ({
    title: `${FAULTS[kind].verb} ${targetName(target)}?`, yes: FAULTS[kind].verb, danger: true, ...faultReach(target),
    does: !target.startsWith('site:') ? FAULTS[kind].does
      : 'Every silo and all else of the site ends at once: gateway, store, hub, and its member of the arbiter. '
        + 'While another member is away, that stops strong state in both sites.',
    undo: !seconds ? 'The supervisor starts it again.' : `It ends by itself after ${duration(seconds * 1000)}, or with “End now”`
      + (target === `site:${ownSite()}` ? ' in the console of another site: this one goes with it.' : '.'),
    run: async () => {
      await call('POST', 'admin/faults',
        { kind, target, durationSeconds: seconds && Number(seconds), delayMilliseconds: delay && Number(delay) });
      return `The ${faultName({ kind, target })} has begun.`;
    },
  }),
};

ACTS['fault-end'] = {
  role: 'operate',
  about: ({ id }) => state.faults?.find(f => f.id === id && f.state === 'active'),
  question: fault => ({
    title: `End the ${faultName(fault)}?`, yes: 'End now', does: 'What it has stopped goes on, or is started again.',
    callers: `Those that had to go elsewhere come back. All sites together serve ${callsInWords(allCalls())} now.`,
    groups: 'Stores catch up with each other.', undo: 'Begin the fault again.',
    run: () => call('DELETE', `admin/faults/${encodeURIComponent(fault.id)}`).then(() => `The ${faultName(fault)} has ended.`),
  }),
};
