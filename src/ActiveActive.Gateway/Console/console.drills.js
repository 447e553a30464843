// Drills: those there are, the one that runs, and what became of the last ones.
const TREND_WIDTH = 59, TREND_POINTS = 20;
const runningDrill = () => state.drills?.run?.phase === 'Over' ? null : state.drills?.run;
const isStoppable = run => run?.phase === 'Running' && !run.abortedBy;

// Practice makes no faults, so its pauses say nothing.
function drillTrend(drill) {
  const pauses = report => report.figures.filter(f => f.name.startsWith('longest pause')).map(f => f.value);
  const values = state.drills.reports.filter(r => r.drill === drill && !r.isPractice && pauses(r).length > 0)
    .map(r => Math.max(...pauses(r))).reverse().slice(-TREND_POINTS);
  const words = values.map(value => `${number(value, 1)} s`);
  if (values.length < 2) return words[0] ?? '—';
  const peak = Math.max(...values, 0.1), step = TREND_WIDTH / (values.length - 1);
  const points = values.map((value, i) => `${(i * step).toFixed(1)},${(15 - value / peak * 14).toFixed(1)}`);
  return [h('svg', { class: 'trend', viewBox: `0 0 ${TREND_WIDTH} 16`, role: 'img', 'aria-label': `Oldest first: ${words.join(', ')}` },
    h('path', { d: `M${points.join(' L')}` })), ` ${words.at(-1)}`];
}

function drillTasks() {
  const run = runningDrill();
  if (!run) return [];
  const steps = run.steps.length, stepName = run.steps[run.step - 1] ?? 'its callers begin';
  const [text, done] = run.phase === 'Running' ? [`step ${run.step} of ${steps}: ${stepName}`, run.step]
    : run.phase === 'Restoring' ? ['it puts everything back', steps + 1] : ['it checks what survived', steps + 2];
  const off = !isStoppable(run) && 'It is ending already';
  return [{
    id: 'drill', title: `${run.isPractice ? 'Practice of' : 'Drill'} ${run.drill}`, done, of: steps + 3,
    text: `${text}; ${since(run.beganAt)}`, buttons: actButton('Stop the drill', 'drill-stop', {}, { off }),
  }];
}

function drillRow({ name, about, next }) {
  const off = runningDrill() ? 'A drill is under way' : state.drills.unknown;
  return [name, about, next ? dateAndTime(next) : '—', drillTrend(name), [
    actButton('Practise', 'drill', { name, practice: true }, { kind: 'small', label: `Practise ${name}`, off }),
    actButton('Run', 'drill', { name, practice: false },
      { kind: 'small danger', label: `Run ${name}`, off: off || (!areFaultsArmed() && 'Switch the fault buttons on first') })]];
}

// The listing has the verdicts on all data alone; the page behind the link has the rest.
function dataWords({ verdicts = [], notChecked = [], left }) {
  const isSame = verdicts.every(verdict => verdict.violations === 0);
  return [verdicts.length > 0 && (isSame ? 'all data verified' : verdicts.find(verdict => verdict.violations > 0).result.split(':')[0]),
    notChecked.length > 0 && `${notChecked.length} not checked`, left && 'its own state was left'];
}

function reportItem(report) {
  const tone = report.isPractice || report.outcome === 'Aborted' ? 'plain' : report.outcome === 'Passed' ? 'up' : 'down';
  return h('li', null, pill(`${report.isPractice ? 'practice: ' : ''}${report.outcome.toLowerCase()}`, tone),
    h('a', { href: `admin/drills/${encodeURIComponent(report.id)}?as=html`, target: '_blank', rel: 'noopener noreferrer' }, report.drill),
    muted([report.why, ...dataWords(report)].filter(Boolean).join('; ')), spring(), muted(dateAndTime(report.beganAt)));
}

function drillsCard() {
  const head = heading('drills', 'Drills');
  if (!state.drills) return [head, notKnown('drills')];
  const { drills, reports, problems, unknown } = state.drills, run = runningDrill();
  const happened = event => h('li', null, muted(`${number(event.seconds, 1)} s`), h('span', null, event.text));
  return [head, unknown && note(unknown), h('div', { hidden: problems.length === 0 }, problems.map(text => note(text))),
    run && h('div', null, h('h3', null, `Now: ${run.drill}`), h('ul', { class: 'list' }, run.events.slice(-6).map(happened))),
    table('Drills', ['Drill', ['What it does', 'long'], 'By itself', ['Longest pause of writes', 'num'], ['Begin', 'acts']],
      drills.map(drillRow)),
    !areFaultsArmed() && note('Run makes faults: it needs the switch under Faults.'),
    reports.length > 0 && h('div', null, h('h3', null, 'Lately'), h('ul', { class: 'list' }, reports.slice(0, 8).map(reportItem)))];
}

ACTS.drill = {
  role: 'break',
  // As the gateway does when it is not told: not the site that serves this page.
  choices: () => [
    { name: 'site', label: 'Site', options: siteIds().map(s => [s, siteTitle(s)]), chosen: siteIds().find(s => s !== ownSite()) },
  ],
  question: ({ name, practice }, { site }) => ({
    title: `${practice ? 'Practise' : 'Run'} ${name} on ${siteName(site)}?`, yes: practice ? 'Practise' : 'Run', danger: !practice,
    does: `${state.drills?.drills.find(d => d.name === name)?.about ?? ''} ${practice
      ? 'Practice leaves out the faults and nothing else: steps that move callers or groups really move them.' : 'Its faults are real.'}`,
    callers: `${siteTitle(site)} serves ${callsOf(site)} now; they may move${practice ? '' : ', wait or fail'}. `
      + 'The drill adds callers of its own.',
    groups: `${siteTitle(site)} owns ${groupsInWords(groupsOf(site))}, which may move.`,
    undo: 'It puts everything back by itself. “Stop the drill” does that at once.',
    run: () => call('POST', 'admin/drills', { drill: name, practice, site }).then(() => `${name} has begun.`),
  }),
};

// A second abort would leave things as they are: that is for the command line.
ACTS['drill-stop'] = {
  role: 'operate',
  about: () => isStoppable(runningDrill()) && runningDrill(),
  question: run => ({
    title: `Stop ${run.drill}?`, yes: 'Stop the drill', basis: run.id, does: 'Its faults end, and everything is put back.',
    callers: `Those that it has moved go back. All sites together serve ${callsInWords(allCalls())} now.`,
    groups: `Those that it has moved go back; ${groupsInWords(groupsAway())} away from home now.`, undo: 'Begin it again.',
    run: () => call('DELETE', 'admin/drills?putBack=true').then(() => `${run.drill} ends, and puts everything back.`),
  }),
};
