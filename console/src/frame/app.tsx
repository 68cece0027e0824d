import { useEffect, useState } from "preact/hooks";
import { ApiError, loginDemands } from "../api/client";
import { SELDOM, usePoll } from "../api/poll";
import { getSession, refreshLoginIfDue, SessionContext, userOf } from "../api/session";
import { useStore } from "../lib/store";
import { forgetCharts } from "../ui/chart";
import { useIsBrokerSilent } from "../ui/freshness";
import { Loaded } from "../ui/states";
import { Toast } from "../ui/toast";
import { Frame } from "./frame";
import { Login } from "./login";
import { isLoggingOut, Logout } from "./logout";

const EXPIRED = new ApiError("LOGIN_EXPIRED", "Your login has ended. Log in again to continue where you were.");

/** Shows the login or the pages. The URL stays the same during a login, so the user returns to the same place. */
export function App({ loginError }: { loginError?: ApiError }) {
  const session = usePoll(getSession, useStore(loginDemands), SELDOM);
  const user = session.data && userOf(session.data);
  // Set while a login is wanted although the cluster might not need one.
  const [prompt, setPrompt] = useState<{ error?: ApiError } | undefined>(loginError && { error: loginError });

  useEffect(() => {
    if (!user) return;
    setPrompt(undefined);
    return () => {
      forgetCharts();
      setPrompt({ error: EXPIRED });
    };
  }, [user]);

  // Unlike a poll, it goes on while the page is hidden.
  const mayRefresh = Boolean(user && session.data?.oidc);
  useEffect(() => {
    if (!mayRefresh) return;
    const timer = setInterval(refreshLoginIfDue, SELDOM);
    return () => clearInterval(timer);
  }, [mayRefresh]);

  const isSilent = useIsBrokerSilent();
  if (useStore(isLoggingOut)) return <Logout />;
  return (
    <>
      {isSilent && (
        <p class="banner" role="alert">
          The broker at {location.host} doesn't answer in time, so this page shows old data. It retries automatically.
        </p>
      )}
      <Loaded from={session}>
        {(data) => (
          <SessionContext.Provider value={data}>
            {data.principal && (user || !prompt) ? (
              <Frame key={data.principal} onLogIn={() => setPrompt({})} />
            ) : (
              <Login reason={prompt?.error} onSkip={data.principal ? () => setPrompt(undefined) : undefined} />
            )}
          </SessionContext.Provider>
        )}
      </Loaded>
      <Toast />
    </>
  );
}
