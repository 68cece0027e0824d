import { render } from "preact";
import { useState } from "preact/hooks";

render(<h1>{useState.name && "Catamaran"}</h1>, document.body);
