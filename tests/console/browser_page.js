// Runs in each page of browser.py. It finds elements as a user does: by their visible text or label.
window.user = {
  /** The last dialog that was opened makes the rest of the page inert. */
  scope: () => [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body,

  visible(selector) {
    return [...this.scope().querySelectorAll(selector)].filter((element) => element.checkVisibility());
  },

  click(name) {
    const target = this.visible("a, button, label").find(
      (element) => (element.ariaLabel ?? element.innerText.trim()) === name && !element.disabled,
    );
    if (!target) return false;
    target.scrollIntoView({ block: "center", inline: "center" });
    const [{ x, y, width, height }] = target.getClientRects();
    if (!target.contains(document.elementFromPoint(x + width / 2, y + height / 2))) return false;
    target.focus();
    target.click();
    return true;
  },

  control(label) {
    return this.visible("input, select, textarea").find(
      (element) => (element.ariaLabel ?? element.labels[0]?.innerText) === label,
    );
  },

  /** Selects the content of a text field, so that typing replaces it. */
  select(label) {
    const field = this.control(label);
    field?.focus();
    field?.select();
    return field !== undefined;
  },

  choose(label, text) {
    const list = this.control(label);
    const option = [...(list?.options ?? [])].find((each) => each.text === text);
    if (!option) return false;
    option.selected = true;
    return list.dispatchEvent(new Event("change", { bubbles: true }));
  },

  rows(label) {
    const table = this.visible("[aria-label]").find((element) => element.ariaLabel === label);
    const rows = table?.querySelectorAll("tbody > tr") ?? [];
    return [...rows].map((row) => [...row.cells].map((cell) => cell.innerText.trim()));
  },

  hold(pattern) {
    const send = window.fetch;
    const released = new Promise((resolve) => {
      this.release = resolve;
    });
    window.fetch = (path, init) => (path.match(pattern) ? released.then(() => send(path, init)) : send(path, init));
  },

  changeAnswers(change) {
    const json = Response.prototype.json;
    Response.prototype.json = async function () {
      const answer = await json.call(this);
      change(answer);
      return answer;
    };
  },

  /** A headless browser has no tabs to switch between. */
  hide(isHidden) {
    Object.defineProperty(document, "hidden", { value: isHidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  },
};
