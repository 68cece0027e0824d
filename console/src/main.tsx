import { render } from "preact";
import { finishOidcLogin } from "./api/session";
import { App } from "./frame/app";

const loginError = await finishOidcLogin();
render(<App loginError={loginError} />, document.body);
