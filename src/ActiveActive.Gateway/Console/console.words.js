// Figures and times as people say them.
const sum = values => values.reduce((a, b) => a + b, 0);
const number = (value, digits = 0) => (value ?? 0).toLocaleString('en', { maximumFractionDigits: digits });
const rate = value => number(value, value < 10 ? 1 : 0);
const plural = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;
const bytes = n => n < 10_000 ? `${number(n)} B` : n < 10_000_000 ? `${number(n / 1000)} kB` : `${number(n / 1_000_000)} MB`;
const siteName = site => `site ${site.toUpperCase()}`;
const capital = text => text.charAt(0).toUpperCase() + text.slice(1);
const siteTitle = site => capital(siteName(site));
const sentence = text => capital(/[.?!]$/.test(text) ? text : `${text}.`);
const callsInWords = perSecond => perSecond === 0 ? 'no calls' : perSecond < 1 ? 'less than 1 call a second'
  : `about ${plural(Math.round(perSecond), 'call')} a second`;

function duration(milliseconds) {
  if (milliseconds > 0 && milliseconds < 1000) return `${number(milliseconds)} ms`;
  const s = Math.max(0, Math.round(milliseconds / 1000));
  return s < 90 ? `${s} s` : s < 5400 ? `${Math.round(s / 60)} min` : `${number(s / 3600)} h`;
}

// In the browser's time zone. 'moment' leaves today's date out.
const clock = text => new Date(text).toLocaleTimeString('en-GB');
const day = text => new Date(text).toLocaleDateString('sv');
const dateAndTime = text => `${day(text)} ${clock(text)}`;
const moment = text => day(text) === day(Date.now()) ? clock(text) : dateAndTime(text);

// An address on every interface is reached by the name this page was reached by.
function reachable(url) {
  try {
    const parsed = new URL(url);
    if (['0.0.0.0', '[::]'].includes(parsed.hostname)) parsed.hostname = location.hostname;
    return ['http:', 'https:'].includes(parsed.protocol) ? parsed.href : null;
  } catch { return null; }
}
