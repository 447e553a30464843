// Fail-over: who decides that a site is lost, and how each stands. In the words of 'activeactive failover'.
const MODES = {
  off: 'fail-over is off: a site that is down gets no calls, and all of them again as soon as it answers',
  manual: 'operators decide that a site is lost, and when its callers come back',
  assisted: 'the gateways propose, and an operator approves',
  automatic: 'the gateways decide that a site is lost, and when its callers come back',
};
const inPhase = (...phases) => state.failover.sites.filter(s => phases.includes(s.phase));
const lostSites = () => inPhase('lost', 'return-proposed');
const namesOf = sites => sites.map(s => siteName(s.site)).join(' and ');
const stepsBack = () => `in steps of ${state.failover.policy.share.join(', ')} %`;
const homeGroups = sites => allGroups().filter(g => sites.some(s => s.site === g.preferredSite && s.site !== g.owner));

function takeAwayButton(site, text) {
  const off = state.failover.policy.mode === 'off' ? 'Fail-over is off'
    : !inPhase('serving', 'returning').some(s => s.site !== site) && 'No other site gets callers';
  return actButton(text, 'take-away', { site }, { label: `${text}: ${siteName(site)}`, off });
}

function failoverTasks() {
  return inPhase('loss-proposed', 'lost', 'return-proposed', 'returning').map(({ site, phase, share, waits, since: at }) => ({
    id: `failover-${site}`, text: [at && since(at), waits && `now: ${waits}`].filter(Boolean).join('; '),
    ...{
      'loss-proposed': { title: `Fail-over: ${siteName(site)} seems to be lost`, buttons: approveButton() },
      lost: { title: `Fail-over: ${siteName(site)} is lost`, buttons: actButton('Give callers back', 'give-back') },
      'return-proposed': { title: `Fail-over: ${siteName(site)} is ready for its callers`, buttons: approveButton() },
      returning: { title: `Callers return to ${siteName(site)}`, done: share, of: 100, buttons: takeAwayButton(site, 'Stop the return') },
    }[phase],
  }));
}
const approveButton = () => actButton('Approve', 'approve', {}, { kind: 'primary' });

function failoverCard() {
  const { policy: { mode }, sites } = state.failover;
  const item = s => h('li', { class: 'task' },
    h('div', { class: 'row' }, h('p', null, h('strong', null, siteTitle(s.site)), `: ${s.phase}, ${s.share} % of its callers`,
      s.since && muted(` ${since(s.since)}`)), spring(), s.phase === 'serving' && takeAwayButton(s.site, 'Take callers away')),
    s.why && note(`because: ${s.why}`), s.waits && h('p', null, `now: ${s.waits}`));
  return [heading('failover', 'Fail-over', pill(mode, 'plain'), spring(), actButton('Change the mode', 'mode')),
    note(sentence(MODES[mode])), h('ul', { class: 'list' }, sites.map(item))];
}

ACTS.mode = {
  role: 'operate',
  choices: () => [{ name: 'mode', label: 'Mode', options: Object.keys(MODES).map(m => [m, m]), chosen: state.failover.policy.mode }],
  question: (_, { mode }) => {
    const freed = mode === 'off' ? inPhase('lost', 'return-proposed', 'returning') : [];
    const approved = mode === 'automatic' ? inPhase('loss-proposed', 'return-proposed') : [];
    const moved = [...freed, ...approved];
    const back = s => `“${s.phase === 'loss-proposed' ? 'Give callers back' : 'Take callers away'}” for ${siteName(s.site)}`;
    return {
      title: `Set fail-over to ${mode}?`, yes: 'Set the mode', does: sentence(MODES[mode]),
      basis: moved.map(s => `${s.site} ${s.phase}`).join(), danger: moved.length > 0,
      callers: freed.length > 0 ? `${capital(namesOf(freed))} gets all its callers back at once, ready or not.`
        : approved.length > 0 ? `What is proposed for ${namesOf(approved)} is done at once.` : 'None move now.',
      groups: mode === 'off' || mode === 'automatic' ? 'When a site is lost, the others take its groups over by themselves.'
        : 'When a site is lost, its groups have no owner until an operator acts.',
      undo: `Set it to ${state.failover.policy.mode} again${moved.map(s => `, then press ${back(s)}`).join('')}.`,
      run: () => call('PUT', 'admin/failover', { mode }).then(() => `Fail-over is ${mode}.`),
    };
  },
};

const leaving = sites => ({
  callers: sites.map(({ site }) => `${siteTitle(site)} serves ${callsOf(site)} now. Its callers go to ${otherSites(site)}.`)
    .join(' '),
  groups: `Another site takes over ${groupsInWords(allGroups().filter(g => sites.some(s => s.site === g.owner)))}.`,
  undo: 'Press “Give callers back”, when the site has all state again.', danger: true,
});
const returning = sites => ({
  callers: `Its share of all calls comes back ${stepsBack()}; there are ${callsInWords(allCalls())} now.`,
  groups: `With them it gets ${groupsInWords(homeGroups(sites))} back.`,
  undo: 'Press “Stop the return”, or later “Take callers away”.',
});

ACTS['take-away'] = {
  role: 'operate',
  question: ({ site }) => ({
    title: `Take the callers away from ${siteName(site)}?`, yes: 'Take callers away', ...leaving([{ site }]),
    does: `${siteTitle(site)} counts as lost from now on, and gets no callers until an operator gives them back.`,
    run: () => call('POST', 'admin/failover/to', { from: site }).then(() => `${siteTitle(site)} counts as lost.`),
  }),
};

ACTS['give-back'] = {
  role: 'operate',
  about: () => lostSites().length > 0 && lostSites(),
  question: sites => ({
    title: `Give ${namesOf(sites)} its callers back?`, yes: 'Give callers back', ...returning(sites),
    does: 'It is refused while the site lacks something. When its calls fail, they leave it again.',
    run: () => call('POST', 'admin/failover/back', { force: false }).then(() => `Callers return to ${namesOf(sites)}.`),
  }),
};

// One approval does all that is proposed.
ACTS.approve = {
  role: 'operate',
  question: () => {
    const lost = inPhase('loss-proposed'), ready = inPhase('return-proposed');
    const parts = [lost.length > 0 && `${namesOf(lost)} is lost`, ready.length > 0 && `${namesOf(ready)} gets its callers back`];
    return parts.some(Boolean) && {
      title: `Approve that ${parts.filter(Boolean).join(', and that ')}?`, yes: 'Approve',
      does: [...lost, ...ready].map(s => sentence(s.why)).join(' '), ...lost.length > 0 ? leaving(lost) : returning(ready),
      run: () => call('POST', 'admin/failover/approve').then(() => 'It is approved.'),
    };
  },
};
