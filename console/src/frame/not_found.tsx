import { link } from "../lib/route";
import { Page } from "../ui/layout";
import { Empty } from "../ui/states";

export const NotFound = () => (
  <Page title="Not found">
    <Empty icon="search" title="There is no such page">
      <a href={link([])}>Go to the overview</a>
    </Empty>
  </Page>
);
