// Whatever moves callers or state is an act, and no act is done without its question.
//
// ACTS[name] has the role that it needs. It may have 'about(subject)', which finds what the button is about as it is now, or nothing
// when that is gone; and 'choices(subject)'. Its 'question(subject, chosen)' answers with
//   title, yes: the question, and the button that says yes; danger: whether that is red
//   does, callers, groups, undo: what it will do, to whom, and how it is undone
//   basis: what the answer rests on beside the title; when that has changed meanwhile, yes does nothing
//   run(): does it, and says what was done
// or with nothing when there is nothing to do any more.
const ACTS = {};
// What a button does that changes nothing but the page.
const CLICKS = {};
const ROLES = ['look', 'operate', 'break'];
const NONE_MOVES = 'No group moves.';

// So long a question takes no yes: the second click of a double click must not answer it.
const GUARD_TIME = 500;
let asked = null;

// 'off' says why it cannot be pressed. It stays within reach of the keyboard then, and keeps the focus.
function button(text, attributes, { label, off, kind } = {}) {
  return h('button', {
    type: 'button', class: kind, 'aria-label': label, 'aria-disabled': Boolean(off) && 'true', title: off || null, ...attributes,
  }, text);
}

function actButton(text, act, subject = {}, looks = {}) {
  const { role } = ACTS[act], json = JSON.stringify(subject);
  const off = ROLES.indexOf(state.session.role) < ROLES.indexOf(role) ? `This needs the role ${role}`
    : state.error ? 'The gateway does not answer' : state.busy.has(act + json) ? 'Under way' : looks.off;
  return button(text, { 'data-act': act, 'data-subject': json, 'aria-haspopup': 'dialog' }, { ...looks, off });
}

function ask(act, json) {
  const subject = JSON.parse(json), mine = { act, json, subject, isArmed: false };
  const option = chosen => ([value, text]) => h('option', { value, selected: value === chosen }, text);
  $('ask-choices').replaceChildren(...(ACTS[act].choices?.(subject) ?? []).map(({ name, label, options, chosen }) => h('div', null,
    h('label', { for: `ask-${name}` }, label), h('select', { id: `ask-${name}`, name }, options.map(option(chosen))))));
  asked = mine;
  if (!showQuestion()) return tell('There is nothing to do any more.');
  $('ask-yes').setAttribute('aria-disabled', 'true');
  $('ask').showModal();
  $('ask-no').focus();
  setTimeout(() => {
    mine.isArmed = true;
    if (asked === mine) $('ask-yes').removeAttribute('aria-disabled');
  }, GUARD_TIME);
}

function questionNow() {
  const chosen = Object.fromEntries([...$('ask-choices').querySelectorAll('select')].map(s => [s.name, s.value]));
  const { about, question } = ACTS[asked.act], subject = about ? about(asked.subject) : asked.subject;
  return subject && question(subject, chosen);
}

function showQuestion() {
  const question = asked.question = questionNow();
  if (!question) return false;
  const line = (title, text) => h('div', null, h('dt', null, title), h('dd', null, text));
  show('ask-title', question.title);
  show('ask-text', h('p', null, question.does), h('dl', { class: 'facts' },
    line('Callers', question.callers), line('Strong state', question.groups), line('To undo it', question.undo)));
  show('ask-yes', question.yes);
  $('ask-yes').classList.toggle('danger', Boolean(question.danger));
  return true;
}

async function sayYes() {
  if (!$('ask').open || !asked.isArmed) return;
  const { act, json, question } = asked;
  $('ask').close();
  if (state.error) return tell('Nothing was done: the gateway does not answer.', 'down');
  const now = questionNow();
  if (now?.title !== question.title || now.basis !== question.basis)
    return tell('Nothing was done: things changed while the question was open.', 'down');
  state.busy.add(act + json);
  tell(`${question.yes} …`);
  const outcome = await question.run().then(text => [text], error => [whyItFailed(error), 'down']);
  await refresh();
  state.busy.delete(act + json);
  tell(...outcome);
}

const whyItFailed = error => error instanceof TypeError || error instanceof DOMException
  ? 'The gateway did not answer. It may have been done: look before you try again.' : sentence(error.message);

function tell(text, tone) {
  state.notice = text && { text, tone };
  render();
}

Object.assign(CLICKS, { 'ask-no': () => $('ask').close(), 'ask-yes': sayYes, dismiss: () => tell(null) });
$('ask-choices').addEventListener('change', showQuestion);

// The focus begins on Cancel, so Enter and Space say no. A key that is held down says nothing.
document.addEventListener('keydown', event => {
  if (!$('ask').open) return;
  if (event.repeat && event.key !== 'Tab' && !event.key.startsWith('Arrow')) event.preventDefault();
  else if (event.key.toLowerCase() === 'y' && !event.ctrlKey && !event.metaKey && !event.altKey) sayYes();
});
document.addEventListener('click', event => {
  const pressed = event.target.closest('button');
  if (!pressed || pressed.hasAttribute('aria-disabled')) return;
  if (pressed.dataset.act) ask(pressed.dataset.act, pressed.dataset.subject);
  else CLICKS[pressed.dataset.click]?.();
});
