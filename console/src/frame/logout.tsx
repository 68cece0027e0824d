import { useLayoutEffect } from "preact/hooks";
import { logOut } from "../api/session";
import { Store } from "../lib/store";
import { useAttempt } from "../ui/action";
import { Button } from "../ui/button";
import { Logo } from "../ui/icon";
import { Failure } from "../ui/states";

/** Set it to log out. */
export const isLoggingOut = new Store(false);

/** Replaces all pages at once, since the broker's answer can take long: a logout needs the quorum. */
export function Logout() {
  const { error, attempt } = useAttempt();
  useLayoutEffect(() => {
    document.title = "Catamaran";
    attempt(logOut);
  }, []);
  return (
    <main class="login">
      <div class="card stack">
        <Logo />
        <h1>{error ? "The logout wasn't confirmed" : "Logging out"}</h1>
        {error ? (
          <>
            <Failure error={error}>
              <p>The login, or a copy of it, might stay valid until it expires.</p>
            </Failure>
            <Button kind="primary" onClick={() => attempt(logOut)}>
              Try again
            </Button>
          </>
        ) : (
          <p>Keep this page open until the broker has ended your login.</p>
        )}
      </div>
    </main>
  );
}
