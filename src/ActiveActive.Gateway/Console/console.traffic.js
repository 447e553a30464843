// The traffic policy: rules, weights, the last shift, and who would serve a call.
const MOST_WEIGHT = 1000;
const isWeighted = weights => Object.keys(weights).length > 0;
const percentOf = (weights, site) => Math.round((weights[site] ?? 0) * 100 / sum(Object.values(weights)));
const sharesInWords = weights => siteIds().map(site => `${siteName(site)} ${percentOf(weights, site)} %`).join(', ');
const weightsInWords = weights => isWeighted(weights) ? `Weights: ${sharesInWords(weights)}.` : 'Callers go to their own site.';
const pairsInWords = value => Array.isArray(value) ? value.join(' ') : typeof value !== 'object' ? value
  : Object.entries(value).map(([name, text]) => `${name}=${text}`).join(' ');

function matchInWords(match) {
  const { percentFrom = 0, percentTo = 100, ...others } = match ?? {};
  const size = percentTo - percentFrom, share = size < 100 && `${size} % of the keys${percentFrom ? `, from ${percentFrom} on` : ''}`;
  return [...Object.entries(others).map(([name, value]) => `${name} ${pairsInWords(value)}`), share].filter(Boolean).join(', ');
}

function rulesTable({ rules = [] }) {
  const effect = rule => rule.forbid ? 'nowhere when they write' : rule.shares ? sharesInWords(rule.shares)
    : `${siteName(rule.site)}${rule.only ? ' only' : ''}`;
  return rules.length === 0 ? note('No rules. ', h('code', null, 'activeactive traffic edit'), ' makes some.')
    : table('Rules in force', ['Rule', 'Calls', 'Go to'],
      rules.map((rule, i) => [`${i + 1}. ${rule.name}`, matchInWords(rule.match) || 'all', effect(rule)]));
}

// ---- weights ----
function weightsInForce() {
  const { weights } = state.traffic.policy;
  return Object.fromEntries(siteIds().map(site => [site, isWeighted(weights) ? weights[site] ?? 0 : 100]));
}

function weightsForm({ weights: inForce }) {
  const weights = state.draft ?? weightsInForce(), total = sum(Object.values(weights));
  const isChanged = state.draft && siteIds().some(site => state.draft[site] !== inForce[site]);
  const row = site => h('div', { class: 'weight' }, h('span', null, siteTitle(site)),
    h('input', { type: 'range', max: 100, step: 5, value: Math.min(100, weights[site]), 'data-weight': site,
      'aria-label': `Weight of ${siteName(site)}, in steps` }),
    h('input', { type: 'number', min: 0, max: MOST_WEIGHT, value: weights[site], 'data-weight': site,
      'aria-label': `Weight of ${siteName(site)}` }),
    h('span', { class: 'num muted' }, total > 0 && (isWeighted(inForce) || state.draft) ? `${percentOf(weights, site)} %` : '—'));
  return [h('div', { class: 'weights' }, siteIds().map(row)), h('div', { class: 'row' },
    actButton('Apply weights', 'weights', {},
      { kind: 'primary', off: !isChanged ? 'Nothing was changed' : total === 0 && 'Some site needs a weight' }),
    actButton('Send callers to their own site', 'home', {}, { off: !isWeighted(inForce) && 'No weights are set' }),
    state.draft && button('Discard', { 'data-click': 'discard' }, { kind: 'ghost' }))];
}

document.addEventListener('input', ({ target }) => {
  const site = target.dataset.weight;
  if (!site) return;
  state.draft ??= weightsInForce();
  state.draft[site] = Math.max(0, Math.min(MOST_WEIGHT, Math.round(Number(target.value) || 0)));
  render();
});
CLICKS.discard = () => {
  state.draft = null;
  render();
};

// With the version that the question was asked about: what somebody else has changed since is not overwritten.
function weightsQuestion(weights) {
  const { version, weights: before } = state.traffic.policy;
  const now = siteIds().map(site => `${siteName(site)} serves ${callsOf(site)}`).join(', ');
  return {
    callers: `All that no rule and no wish sends elsewhere. Now ${now}.`, groups: NONE_MOVES,
    undo: isWeighted(before) ? `Apply the weights of now again: ${pairsInWords(before)}.` : 'Press “Send callers to their own site”.',
    run: async () => {
      await call('PUT', 'admin/traffic', { version, weights });
      state.draft = null;
      return weightsInWords(weights);
    },
  };
}
ACTS.weights = {
  role: 'operate',
  about: () => state.draft && { ...state.draft },
  question: weights => ({
    title: 'Apply the weights?', yes: 'Apply weights', does: `Calls are shared out at once: ${sharesInWords(weights)}.`,
    ...weightsQuestion(weights),
  }),
};
ACTS.home = {
  role: 'operate',
  question: () => ({
    title: 'Send callers to their own site?', yes: 'Remove the weights',
    does: 'The weights are removed. Each gateway sends its calls to its own site.', ...weightsQuestion({}),
  }),
};

// ---- shifts ----
const SHIFT_PHASES = { running: 'is under way', done: 'is done', stopped: 'was stopped', 'went-back': 'went back' };
const shiftIn = (...phases) => phases.includes(state.traffic.policy.shift?.phase) && state.traffic.policy.shift;
const shareOf = shift => shift.phase === 'went-back' || shift.step < 0 ? shift.before : shift.share[shift.step];
const shiftedCalls = shift => shift.match ? `the calls with ${matchInWords(shift.match)}` : 'the calls';
const takeBackButton = () => actButton('Take the shift back', 'shift-back');

function shiftTasks() {
  const shift = shiftIn('running');
  return !shift ? [] : [{
    id: 'shift', title: `Shift to ${siteName(shift.to)}`, done: shift.step + 1, of: shift.share.length,
    text: `step ${shift.step + 1} of ${shift.share.length} (${shift.share.join(', ')} %): `
      + `it has ${shareOf(shift)} % of ${shiftedCalls(shift)} ${since(shift.since)}`,
    buttons: [actButton('Stop the shift', 'shift-stop'), takeBackButton()],
  }];
}

function lastShift({ shift }) {
  if (!shift) return null;
  const text = `The shift to ${siteName(shift.to)} ${SHIFT_PHASES[shift.phase]}: it has ${shareOf(shift)} % of ${shiftedCalls(shift)}`;
  const canGoBack = shift.phase !== 'running' && shareOf(shift) !== shift.before;
  return h('div', { class: 'row' }, h('p', null, text, shift.why && ` (${shift.why})`, '.'), canGoBack && takeBackButton());
}

ACTS['shift-stop'] = {
  role: 'operate',
  about: () => shiftIn('running'),
  question: shift => ({
    title: `Stop the shift to ${siteName(shift.to)}?`, yes: 'Stop the shift', basis: shift.id,
    does: `It makes no further step. ${siteTitle(shift.to)} keeps the share that it has: now ${shareOf(shift)} %.`,
    callers: `None move. ${siteTitle(shift.to)} serves ${callsOf(shift.to)}.`, groups: NONE_MOVES,
    undo: '“Take the shift back” returns what it has moved; activeactive traffic shift goes on from here.',
    run: () => call('DELETE', 'admin/traffic/shift').then(() => 'The shift is stopped.'),
  }),
};
ACTS['shift-back'] = {
  role: 'operate',
  about: () => shiftIn('running', 'done', 'stopped'),
  question: shift => ({
    title: `Take the shift to ${siteName(shift.to)} back?`, yes: 'Take it back', basis: shift.id,
    does: `What the shift sends to ${siteName(shift.to)} goes from ${shareOf(shift)} % to ${shift.before} % of ${shiftedCalls(shift)}, `
      + 'at once. The rest go where they went before, also to this site.',
    callers: `${siteTitle(shift.to)} serves ${callsOf(shift.to)} now.`,
    groups: shift.groups ? `What it has moved goes home: up to ${groupsInWords(guestsOf(shift.to))}.` : NONE_MOVES,
    undo: `Shift again: activeactive traffic shift --to ${shift.to}.`,
    run: () => call('DELETE', 'admin/traffic/shift?back=true').then(() => 'The shift is taken back.'),
  }),
};

function trafficCard() {
  const { policy, peers, arbiterTrouble } = state.traffic, { counter, origin } = policy.version;
  const isAgreed = peers.every(({ report }) => report?.policy.version.counter === counter && report.policy.version.origin === origin);
  return [heading('traffic', 'Traffic', spring(), muted(counter === 0 ? 'never changed' : `version ${counter} of ${origin}`)),
    h('h3', null, 'Rules in force'), rulesTable(policy), lastShift(policy),
    h('h3', null, 'Weights'), note(weightsInWords(policy.weights)), weightsForm(policy),
    peers.length > 0 && note(isAgreed ? 'All gateways route by this version.' : 'Not all gateways have confirmed this version.'),
    arbiterTrouble && note('This is the policy known to the gateway: the arbiter cannot be asked.')];
}

// ---- explain ----
function pairsOf(text, between, what) {
  return Object.fromEntries(text.split('\n').filter(line => line.trim()).map(line => {
    const at = line.indexOf(between);
    if (at <= 0) throw new RangeError(`A ${what} is a name and a value with “${between}” between them; “${line}” is not that.`);
    return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
  }));
}

async function explain(form) {
  const text = name => form.get(name).trim();
  const told = await call('POST', 'admin/traffic/explain', {
    grain: text('grain'), key: text('key'), write: form.has('write'), route: text('route') || undefined,
    address: text('address') || undefined, headers: pairsOf(text('headers'), ':', 'header'), claims: pairsOf(text('claims'), '=', 'claim'),
  });
  return [h('p', null, h('strong', null, told.site ? siteTitle(told.site) : 'Refused'), `: ${told.because}`),
    Object.entries(told.others).filter(([, why]) => why !== told.because).map(([site, why]) => note(`Not ${siteName(site)}: ${why}`)),
    told.passedOver.map(({ rule, condition }) => note(`Rule '${rule}' does not hold: another ${condition}`))];
}

$('explain-form').addEventListener('submit', async event => {
  event.preventDefault();
  const refused = error => h('p', { class: 'bad' }, sentence(error instanceof RangeError ? error.message : reasonOf(error)));
  show('explanation', await explain(new FormData(event.target)).catch(refused));
});

function knownGrainTypes() {
  const types = siteIds().flatMap(site => reportOf(site)?.received ?? []).flatMap(origin => origin.types.map(t => t.type));
  return [...new Set(types)].sort().map(value => h('option', { value }));
}
