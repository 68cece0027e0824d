import { useClusterRights } from "../../api/rights";
import { Page, Views } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { AccessCheck } from "./access_check";
import { Acls } from "./acls";
import { Budgets } from "./budgets";
import { Quotas } from "./quotas";
import { Users } from "./users";

export function SecurityPage({ view }: { view?: string }) {
  const rights = useClusterRights();
  return (
    <Page title="Security">
      {!rights.isEnforced && (
        <Notice tone="info">
          This broker doesn't enforce ACLs. They take effect with <code>security.permissions = "enforce"</code>.
        </Notice>
      )}
      <Views
        path={["security"]}
        current={view}
        views={{
          Users: <Users canChange={rights.canChange("ALTER")} />,
          ACLs: <Acls canChange={rights.canChange("ALTER")} />,
          Quotas: rights.canSee("DESCRIBE_CONFIGS") && <Quotas canChange={rights.canChange("ALTER_CONFIGS")} />,
          Budgets: <Budgets />,
          "Check access": <AccessCheck />,
        }}
      />
    </Page>
  );
}
