// Times and durations as text.
import {h} from "./dom.js";

/** @type {[string, number][]} */
const units = [
  ["d", 86400],
  ["h", 3600],
  ["min", 60],
  ["s", 1],
];

/** "19 min". @param {number} ms */
export function duration(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const [name, length] = units.find(unit => seconds >= unit[1]) || units[3];
  return `${Math.floor(seconds / length)} ${name}`;
}

/** @param {string} [time] RFC 3339. */
export const since = time => (time ? duration(Date.now() - Date.parse(time)) : "");

/** The time since then, in an element that keeps counting. @param {string} [time] */
export const ago = time => (time ? h("time", {datetime: time, "data-ago": true}, since(time)) : "");

export function update_times() {
  for (const each of document.querySelectorAll("time[data-ago]")) {
    const text = since(each.getAttribute("datetime") || "");
    if (each.textContent !== text) each.textContent = text;
  }
}

// By hand: Intl takes a browser 20 ms to initialize.
const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
/** @param {number} number */
const two_digits = number => String(number).padStart(2, "0");

/** "02:41", with the date unless that is today. @param {string} [time] */
export function at(time) {
  if (!time) return "";
  const when = new Date(time);
  const now = new Date();
  const clock = `${two_digits(when.getHours())}:${two_digits(when.getMinutes())}`;
  if (now.toDateString() === when.toDateString()) return clock;
  const year = now.getFullYear() === when.getFullYear() ? "" : ` ${when.getFullYear()}`;
  return `${when.getDate()} ${months[when.getMonth()]}${year} ${clock}`;
}

/** Like at(), with seconds. @param {number} ms Since 1970. */
export function exactly_at(ms) {
  const when = new Date(ms);
  return `${at(when.toISOString())}:${two_digits(when.getSeconds())}`;
}
