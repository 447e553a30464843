'use strict';
// Light or dark: as the system is, until somebody chooses.
const THEME = 'aa-theme';
const systemIsDark = matchMedia('(prefers-color-scheme: dark)');

// A browser may forbid storage: a choice then lasts as long as the page.
function remembered(storage, name) {
  try { return window[storage].getItem(name); } catch { return null; }
}
function remember(storage, name, value) {
  try { window[storage].setItem(name, value); } catch { /* see above */ }
}

function applyTheme() {
  document.documentElement.dataset.theme = remembered('localStorage', THEME) ?? (systemIsDark.matches ? 'dark' : 'light');
}
function toggleTheme() {
  const { dataset } = document.documentElement;
  dataset.theme = dataset.theme === 'dark' ? 'light' : 'dark';
  remember('localStorage', THEME, dataset.theme);
}
systemIsDark.addEventListener('change', applyTheme);
applyTheme();
