import type { ApiError } from "../api/client";
import { refreshAll } from "../api/poll";
import { logIn, startOidcLogin, useSession } from "../api/session";
import { useAttempt } from "../ui/action";
import { Button } from "../ui/button";
import { Input, submitting, useForm } from "../ui/form";
import { Logo } from "../ui/icon";
import { Failure, Notice } from "../ui/states";

interface LoginProps {
  /** Why the user sees the login. */
  reason?: ApiError;
  /** Set if the cluster can be used without a login. */
  onSkip?: () => void;
}

export function Login({ reason, onSkip }: LoginProps) {
  const session = useSession();
  const [{ user, password }, bind] = useForm({ user: "", password: "" });
  const { isRunning, error, attempt, forgetError } = useAttempt();
  return (
    <main class="login">
      <form
        class="card stack"
        onSubmit={submitting(() => attempt(() => logIn(user, password).then(refreshAll)))}
        onInput={forgetError}
      >
        <Logo />
        <h1>Log in to Catamaran</h1>
        {error ? <Failure error={error} /> : reason && <Notice tone="warning">{reason.message}</Notice>}
        {session.password && (
          <>
            <Input label="User" autocomplete="username" required {...bind("user")} />
            <Input label="Password" type="password" autocomplete="current-password" required {...bind("password")} />
            <Button kind="primary" disabled={isRunning}>
              Log in
            </Button>
          </>
        )}
        {session.oidc && (
          <Button kind={session.password ? undefined : "primary"} onClick={() => attempt(startOidcLogin)}>
            Log in with single sign-on
          </Button>
        )}
        {!session.password && !session.oidc && (
          <Notice tone="warning" title="This connection allows no login">
            <p>A password needs TLS. Open the console with https, or on the broker's own machine.</p>
          </Notice>
        )}
        {onSkip && (
          <Button kind="quiet" onClick={onSkip}>
            Continue without a login
          </Button>
        )}
      </form>
    </main>
  );
}
