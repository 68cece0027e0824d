import { useEffect, useRef } from "preact/hooks";
import { ClusterRights, NO_RIGHTS, useClusterRights, useRights } from "../api/rights";
import { useRoute } from "../lib/route";
import { QuorumCard } from "../pages/overview/quorum";
import { Page } from "../ui/layout";
import { Loaded, NotAllowed } from "../ui/states";
import { NotFound } from "./not_found";
import { SECTIONS } from "./sections";
import { Sidebar } from "./sidebar";

function CurrentPage() {
  const [name = "overview", entry, view] = useRoute().path;
  const rights = useClusterRights();
  const section = SECTIONS.find((each) => each.name === name);
  if (!section) return <NotFound />;
  if (section.needs && !rights.canSee(section.needs)) {
    return (
      <Page title={section.title}>
        <NotAllowed needs={`${section.needs.toLowerCase().replace("_", "-")} on the cluster`} />
      </Page>
    );
  }
  return <>{section.page(entry, view)}</>;
}

export function Frame({ onLogIn }: { onLogIn: () => void }) {
  const rights = useRights("CLUSTER");
  const main = useRef<HTMLElement>(null);
  const [section, entry] = useRoute().path;
  // As after the load of a document, the keyboard and screen readers continue at the top of the new page.
  useEffect(() => {
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [section, entry]);

  return (
    <ClusterRights.Provider value={rights.data ?? NO_RIGHTS}>
      <div class="frame">
        <Sidebar onLogIn={onLogIn} />
        <main ref={main} tabIndex={-1}>
          {rights.data ? (
            <CurrentPage />
          ) : (
            <>
              <Loaded from={rights}>{() => null}</Loaded>
              {/* A broker without metadata answers only about the quorum, which shows what it waits for. */}
              {rights.error?.reason === "LEADER_UNKNOWN" && <QuorumCard />}
            </>
          )}
        </main>
      </div>
    </ClusterRights.Provider>
  );
}
