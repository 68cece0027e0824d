// The theme follows the system until the user switches it. styles/theme.css has the colors.
import { Store } from "../lib/store";

const CHOICE = "catamaran.theme";
const system = matchMedia("(prefers-color-scheme: dark)");

export const isDark = new Store(false);

function apply(): void {
  const theme = localStorage.getItem(CHOICE) ?? (system.matches ? "dark" : "light");
  document.documentElement.style.colorScheme = theme;
  isDark.value = theme === "dark";
}

/** Switching back to the system's theme follows the system again. */
export function switchTheme(): void {
  if (isDark.value === system.matches) localStorage.setItem(CHOICE, isDark.value ? "light" : "dark");
  else localStorage.removeItem(CHOICE);
  apply();
}

system.addEventListener("change", apply);
apply();
