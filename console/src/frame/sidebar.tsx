import { useEffect, useRef } from "preact/hooks";
import { useClusterRights } from "../api/rights";
import { userOf, useSession } from "../api/session";
import { link, useRoute } from "../lib/route";
import { useStore } from "../lib/store";
import { Button } from "../ui/button";
import { Icon, Logo } from "../ui/icon";
import { Badge } from "../ui/layout";
import { isDark, switchTheme } from "../ui/theme";
import { isLoggingOut } from "./logout";
import { PaletteButton } from "./palette";
import { sectionsFor } from "./sections";

function logOut() {
  isLoggingOut.value = true;
}

export function Sidebar({ onLogIn }: { onLogIn: () => void }) {
  const session = useSession();
  const user = userOf(session);
  const [current = "overview"] = useRoute().path;
  const sections = sectionsFor(useClusterRights());
  const nav = useRef<HTMLElement>(null);
  // On a narrow screen, the sections are one row that scrolls.
  useEffect(() => {
    const shown = nav.current?.querySelector<HTMLElement>("[aria-current]");
    if (shown) nav.current?.scrollTo({ left: shown.offsetLeft - (innerWidth - shown.offsetWidth) / 2 });
  }, [current, sections.length]);
  return (
    <aside class="sidebar" aria-label="Console">
      <a class="brand" href={link([])}>
        <Logo />
        Catamaran
      </a>
      <PaletteButton />
      <nav ref={nav} aria-label="Sections">
        {sections.map(({ name, title }) => (
          <a key={name} href={link([name])} aria-current={name === current ? "page" : undefined}>
            <Icon name={name} />
            {title}
          </a>
        ))}
      </nav>
      <div class="account">
        <div class="identity">
          {user && <strong>{user}</strong>}
          {session.read_only && <Badge tone="warning">read-only</Badge>}
          <small>
            Broker {session.broker_id} · {session.version}
          </small>
        </div>
        {!user && (session.password || session.oidc) && session.login !== "off" && (
          <Button onClick={onLogIn}>Log in</Button>
        )}
        {user && <Button kind="quiet" icon="leave" label="Log out" onClick={logOut} />}
        <Button
          kind="quiet"
          icon="theme"
          label={useStore(isDark) ? "Light theme" : "Dark theme"}
          onClick={switchTheme}
        />
      </div>
    </aside>
  );
}
