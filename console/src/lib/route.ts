// The fragment of the URL has all that a page shows, as in "#/topics/orders/records?q=late".
import { Store, useStore } from "./store";

export interface Route {
  path: string[];
  params: URLSearchParams;
}

/** An empty or absent value removes its parameter. */
export type Params = Record<string, string | number | undefined>;

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function readRoute(): Route {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  return { path: path.split("/").filter(Boolean).map(decode), params: new URLSearchParams(query.join("?")) };
}

const route = new Store(readRoute());
addEventListener("hashchange", () => {
  route.value = readRoute();
});

export const useRoute = () => useStore(route);

export const useParam = (name: string) => useRoute().params.get(name) ?? "";

/** "?a=1&b=2", or nothing if no parameter has a value. */
export function queryString(params: Params): string {
  const present = Object.entries(params).filter(([, value]) => value !== undefined && value !== "");
  return present.length > 0 ? `?${new URLSearchParams(present.map(([name, value]) => [name, String(value)]))}` : "";
}

export function link(path: (string | number)[], params: Params = {}): string {
  return `#/${path.map(encodeURIComponent).join("/")}${queryString(params)}`;
}

/** The link to the current page with other parameters. */
export function linkWith(changes: Params): string {
  return link(route.value.path, { ...Object.fromEntries(route.value.params), ...changes });
}

export function navigate(href: string): void {
  if (href !== location.hash) history.pushState(null, "", href);
  route.value = readRoute();
}

/** Changes parameters without a new entry in the browser's history. */
export function setParams(changes: Params): void {
  history.replaceState(null, "", linkWith(changes));
  route.value = readRoute();
}

/** The properties of a link that changes parameters like setParams. It can still be opened in another tab. */
export const linkInPlace = (changes: Params) => ({
  href: linkWith(changes),
  onClick: (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    setParams(changes);
  },
});
