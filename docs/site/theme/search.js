// Searches the sections of the manual, which the hook has written to sections.js. That file is loaded at the first search.
"use strict";

const RESULTS_MAX = 20;
const EXCERPT_CHARACTERS = 220;
const FILLERS = new Set("a an and are can do does for how i in is it my of on or the to what when why with".split(" "));

const root = new URL(".", document.currentScript.src);
const query = document.getElementById("query");
const results = document.getElementById("results");
const article = document.querySelector("article");
let loading;

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

/** A pattern for each word. It matches beginnings of words, without the word's ending: "migrating" finds "migration". */
function patternsOf(text) {
  const words = text.toLowerCase().match(/\w+([.-]\w+)*/g) ?? [];
  const meaningful = words.filter((word) => !FILLERS.has(word));
  return (meaningful.length > 0 ? meaningful : words).map((word) => {
    const stem = word.replace(/(?<=^[a-z]{4,})(ions?|ing|ed|es|e|s)$/, "");
    return new RegExp(`(?<![a-z0-9])${stem.replaceAll(".", "\\.")}\\w*`, "gi");
  });
}

/** 0 if the word is missing. A heading counts most, and repetitions count less and less. */
function weight(section, pattern) {
  const count = (text) => text.match(pattern)?.length ?? 0;
  const inText = count(section.text);
  const usual = 0.5 + section.text.length / 2000;
  return (count(section.title) > 0 ? 3 : 0) + (count(section.page) > 0 ? 1 : 0) + (2 * inText) / (inText + usual);
}

/** The sections that have the most of the words, the best first. */
function find(patterns) {
  const rated = window.sections.map((section) => {
    const weights = patterns.map((pattern) => weight(section, pattern)).filter((each) => each > 0);
    const score = weights.reduce((sum, each) => sum + each, 0) * (section.isMinor ? 0.3 : 1);
    return { section, words: weights.length, score };
  });
  return rated
    .filter(({ words }) => words > 0)
    .sort((a, b) => b.words - a.words || b.score - a.score)
    .map(({ section }) => section);
}

function excerpt(text, patterns) {
  const any = new RegExp(`(${patterns.map((pattern) => pattern.source).join("|")})`, "i");
  const start = text.lastIndexOf(" ", text.search(any) - EXCERPT_CHARACTERS / 4) + 1;
  const end = start + EXCERPT_CHARACTERS;
  const parts = text.slice(start, end).split(any).map((part, index) => (index % 2 ? element("mark", {}, part) : part));
  return element("p", {}, start > 0 ? "… " : "", ...parts, end < text.length ? " …" : "");
}

function resultFor(section, patterns) {
  const name = section.title === section.page ? section.page : `${section.page} › ${section.title}`;
  return element("li", {}, element("a", { href: new URL(section.url, root) }, name), excerpt(section.text, patterns));
}

async function update() {
  loading ??= new Promise((resolve) => {
    document.head.append(element("script", { src: new URL("sections.js", root), onload: resolve }));
  });
  await loading;
  const patterns = patternsOf(query.value);
  results.hidden = patterns.length === 0;
  article.hidden = !results.hidden;
  if (results.hidden) return;
  const found = find(patterns).slice(0, RESULTS_MAX);
  results.replaceChildren(
    element("h1", {}, found.length > 0 ? "Search results" : "Nothing found"),
    element("ol", {}, ...found.map((section) => resultFor(section, patterns))),
  );
  window.scrollTo(0, 0);
}

/** Shows the page again, before the browser follows a link to one of its headings. */
function endSearch() {
  query.value = "";
  results.hidden = true;
  article.hidden = false;
}

query.addEventListener("input", update);
query.addEventListener("keydown", ({ key }) => {
  if (key === "Enter" && !results.hidden) results.querySelector("a")?.click();
});
document.addEventListener("click", ({ target, ctrlKey, metaKey }) => {
  if (target.closest("a") && !ctrlKey && !metaKey) endSearch();
});
