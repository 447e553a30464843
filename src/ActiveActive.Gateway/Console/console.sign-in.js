// The page that asks for a key. The key goes into one request's Authorization, and is kept nowhere.
const field = id => document.getElementById(id);
const query = new URLSearchParams(location.search);
const wanted = new URL(location.href);
wanted.hash = '';
wanted.searchParams.delete('key');
wanted.searchParams.delete('sign-in');

function refuse(text) {
  Object.assign(field('refusal'), { textContent: text, hidden: false });
  field('key').focus();
}

async function signIn() {
  const key = field('key').value.trim(), name = field('name').value.trim();
  if (!/^[!-~]+$/.test(key)) return refuse('That is no key: a key has no spaces and no letters with accents.');
  const response = await fetch('session', {
    method: 'POST', headers: { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json' },
    body: JSON.stringify(name ? { name } : {}),
  });
  if (response.status === 401) return refuse('This key is wrong, or not in force any more.');
  if (!response.ok) return refuse((await response.json()).detail);
  if (!await enter()) refuse('The key is right, but this browser does not keep the cookie. Allow cookies for this address.');
}

async function enter() {
  const { ok } = await fetch('session');
  if (ok) location.replace(wanted);
  return ok;
}

field('sign-in').addEventListener('submit', event => {
  event.preventDefault();
  signIn().catch(() => refuse('The gateway does not answer.'));
});

if (query.has('key')) {
  history.replaceState(null, '', wanted);
  refuse('The key in the address is wrong.');
} else if (!query.has('sign-in')) {
  // A browser that follows a link from elsewhere holds its cookie back, and may be signed in all the same.
  enter().catch(() => {});
}
