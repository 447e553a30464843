// Who owns which groups of strong state, and planned hand-overs.
const guestsOf = site => groupsOf(site).filter(g => g.preferredSite && g.preferredSite !== site);
const groupsAway = () => siteIds().flatMap(guestsOf);
const groupsElsewhere = site => allGroups().filter(g => !g.isLive || g.owner !== site);
const isFar = site => state.ownership?.far?.site === site && !state.ownership.far.isPromoted;
const HAND_OVER = 'Calls to a group wait for a moment while it is handed over. No write fails, and none is lost.';

function ownershipRow(site) {
  if (isFar(site) && groupsOf(site).length === 0)
    return [siteTitle(site), 'none', '—', '—', pill(...farStanding(state.ownership.far)), ''];
  const own = groupsOf(site), guests = guestsOf(site), alone = own.filter(g => g.inSync.length < siteIds().filter(s => !isFar(s)).length);
  const missing = groupsElsewhere(site).filter(g => g.preferredSite === site);
  const leases = own.map(g => g.leaseRemainingMs).filter(lease => !isNothing(lease));
  const notes = [
    guests.length > 0 && pill(`${groupsInWords(guests)} of another site`, 'warn'),
    missing.length > 0 && pill(`lacks ${number(missing.length)} of its own`, 'warn'),
    alone.length > 0 && pill(`${groupsInWords(alone)} not in every store`, 'warn'),
    leases.some(lease => lease <= 0) && pill('a lease has run out', 'warn'),
  ].filter(Boolean);
  return [siteTitle(site), groupsInWords(own), own.length > 0 ? new Set(own.map(g => g.holder)).size : '—',
    leases.length > 0 ? duration(Math.min(...leases)) : '—', notes.length > 0 ? notes : pill('at home, in every store', 'up'),
    actButton('Move all here', 'move', { site },
      { kind: 'small', label: `Move all here: ${siteName(site)}`, off: groupsElsewhere(site).length === 0 && 'It owns them all' })];
}

// How old the far site's consistent copy is, and its tone.
function farStanding({ behindMs }) {
  if (isNothing(behindMs)) return ['far site, no copy known', 'warn'];
  return [`far site, ${duration(behindMs)} behind`, behindMs > 10000 ? 'warn' : 'up'];
}

function ownershipCard() {
  const title = 'Strong state';
  if (!state.ownership) return [heading('ownership', title), notKnown('ownership')];
  const { groups, unknown } = state.ownership;
  if (groups.length === 0) return [heading('ownership', title), note(unknown.join(' ') || 'No groups were created.')];
  return [
    heading('ownership', title, pill(groupsInWords(groups), 'plain'), spring(),
      actButton('Move all back', 'move-back', {}, { off: groupsAway().length === 0 && 'Every group is at the site that it prefers' })),
    table('Owners of groups', ['Site', ['Owns', 'num'], ['Silos', 'num'], ['Shortest lease', 'num'], 'State', ['Moves', 'acts']],
      siteIds().map(ownershipRow)),
    unknown.map(text => note(text)), crossingsPart()];
}

// Which calls between grains leave their site: what a team looks at to choose its affinity rule.
function crossingsPart() {
  if (!state.crossings?.calls) return [];
  const { calls, pairs, uncounted } = state.crossings;
  const share = of => of.crossed > 0 && of.crossed * 100 < of.calls ? '< 1 %' : `${Math.round(of.crossed * 100 / of.calls)} %`;
  return [
    note(`Since the silos started, ${share(state.crossings)} of ${plural(calls, 'call')} between grains crossed to another site.`
      + (pairs.length > 0 ? ' Strong:Affinity or Strong:HomeSite keeps related grains together.' : '')
      + (uncounted.length > 0 ? ` Not counted: ${uncounted.join(', ')}.` : '')),
    pairs.length > 0 && table('Calls that cross', ['Caller', 'Called grain', ['Crossed', 'num'], ['Of its calls', 'num']],
      pairs.map(pair => [pair.from, pair.to, number(pair.crossed), share(pair)]))];
}

async function moveGroups(body, done) {
  const stayed = (await call('POST', 'admin/ownership/move', body)).items.filter(move => !move.moved);
  if (stayed.length > 0) throw new Error(`${plural(stayed.length, 'group')} stayed: ${stayed[0].detail}`);
  return done;
}

ACTS.move = {
  role: 'operate',
  question: ({ site }) => ({
    title: `Move all groups to ${siteName(site)}?`, yes: 'Move all', does: HAND_OVER,
    callers: `${siteTitle(site)} serves every call to strong state then. All sites together serve ${callsInWords(allCalls())} now.`,
    groups: `${groupsInWords(groupsElsewhere(site))} of ${number(allGroups().length)} will move.`,
    undo: 'Press “Move all back”, or run activeactive ownership move --back.',
    run: () => moveGroups({ all: true, to: site }, `${siteTitle(site)} owns all groups.`),
  }),
};

ACTS['move-back'] = {
  role: 'operate',
  question: () => ({
    title: 'Move every group back to the site that it prefers?', yes: 'Move back', does: HAND_OVER,
    callers: `Calls to these groups follow them. All sites together serve ${callsInWords(allCalls())} now.`,
    groups: `${groupsInWords(groupsAway())} of ${number(allGroups().length)} will move.`, undo: 'Press “Move all here”.',
    run: () => moveGroups({ back: true }, 'Every group is at the site that it prefers.'),
  }),
};
