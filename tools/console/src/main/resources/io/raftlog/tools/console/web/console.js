// What the console needs besides htmx. No script parses a record: the server renders them.
"use strict";

const root = document.documentElement;
if (localStorage.theme) root.dataset.theme = localStorage.theme;

// Changes a node in place, so that a refresh keeps the focus, the selection, the scroll position and open details.
function morph(node, next) {
  if (node.nodeName !== next.nodeName || node.id !== next.id) return node.replaceWith(next);
  if (node.nodeType !== Node.ELEMENT_NODE) {
    if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue;
    return;
  }
  for (const name of new Set([...node.getAttributeNames(), ...next.getAttributeNames()])) {
    const value = next.getAttribute(name);
    if (name === "open" || value === node.getAttribute(name)) continue;
    if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  const before = [...node.childNodes];
  const after = [...next.childNodes];
  after.forEach((child, i) => (i < before.length ? morph(before[i], child) : node.append(child)));
  before.slice(after.length).forEach((child) => child.remove());
}

htmx.defineExtension("morph", {
  isInlineSwap: (style) => style === "morph",
  handleSwap(style, target, fragment) {
    if (style !== "morph") return false;
    morph(target, fragment.firstElementChild);
    return [target];
  },
});

const isPoll = (event) => event.detail.elt.id === "poll";
let lastUpdate = Date.now();
// A successful poll must not clear the error of another request, such as a refused click.
let pollError = "";
let requestError = "";

document.addEventListener("htmx:beforeRequest", (event) => {
  if (isPoll(event) && document.hidden) event.preventDefault();
});

document.addEventListener("htmx:afterRequest", (event) => {
  const { successful, xhr } = event.detail;
  const stale = document.getElementById("stale");
  const waitsForCluster = document.querySelector("[data-reload-on-success]");
  if (successful) {
    if (waitsForCluster) return location.reload();
    lastUpdate = Date.now();
  } else if (waitsForCluster) {
    return;
  }
  const report = new DOMParser().parseFromString(successful ? "" : xhr.responseText, "text/html").querySelector("[role=alert]");
  const reason = report ? [...report.children].map((line) => line.textContent).join(" · ") : "The console does not respond.";
  const age = Math.round((Date.now() - lastUpdate) / 1000);
  if (isPoll(event)) {
    pollError = successful ? "" : `This page is ${age} s old, and is still trying. ${reason}`;
    root.classList.toggle("stale", !successful);
  } else {
    requestError = successful ? "" : reason;
  }
  stale.textContent = pollError || requestError;
  stale.hidden = !stale.textContent;
});

// A live tail rests while it is paused or unseen, and keeps a bounded number of rows.
const MAX_TAIL_ROWS = 500;

document.addEventListener("htmx:beforeRequest", (event) => {
  if (event.detail.elt.id === "tail" && (document.hidden || document.getElementById("tail-paused").checked)) event.preventDefault();
});

document.addEventListener("htmx:afterRequest", (event) => {
  if (event.detail.elt.id === "tail") [...event.detail.target.rows].slice(MAX_TAIL_ROWS).forEach((row) => row.remove());
});

const COPIED_MS = 1500;

document.addEventListener("click", (event) => {
  const button = event.target.closest("button");
  if (button?.matches("[data-theme-toggle]")) {
    const isDark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
    localStorage.theme = root.dataset.theme = isDark ? "light" : "dark";
  } else if (button?.matches("[data-copy]")) {
    // Without TLS there is no clipboard outside of loopback, but the text is selected.
    getSelection().selectAllChildren(button.previousElementSibling);
    navigator.clipboard?.writeText(button.previousElementSibling.textContent).then(() => {
      button.textContent = "Copied";
      setTimeout(() => (button.textContent = "Copy"), COPIED_MS);
    });
  } else if (button?.matches("[data-back]")) {
    history.back();
  }
});

document.addEventListener("keydown", (event) => {
  const search = document.querySelector("input[type=search]");
  if (event.key === "/" && search && !event.target.matches("input, textarea, select")) {
    event.preventDefault();
    search.focus();
  }
});
