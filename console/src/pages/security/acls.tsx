import type { Acl, AclOperation, AclResource } from "catamaran/v1";
import { rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { plural } from "../../lib/format";
import { linkWith, useParam } from "../../lib/route";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Filter, Input, Select, useFilter, useForm } from "../../ui/form";
import { Badge, Card } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { type Column, PagedTable } from "../../ui/table";
import {
  aclFlags,
  isLastOnItsName,
  looksLikePrefix,
  nameOf,
  OPERATIONS,
  operationWord,
  principalOf,
  RESOURCES,
} from "./acl_words";

const OPEN_NAMES = "allow.everyone.if.no.acl.found";

const denies = (acl: Acl) => acl.effect === "ACL_EFFECT_DENY";

function CreateAcl() {
  const [form, bind] = useForm({
    principal: "",
    effect: "allow" as "allow" | "deny",
    operation: "ACL_OPERATION_READ" as AclOperation,
    resource: "ACL_RESOURCE_TOPIC" as AclResource,
    name: "",
    host: "",
  });
  const isCluster = form.resource === "ACL_RESOURCE_CLUSTER";
  const name = isCluster ? "" : form.name;
  const isPrefix = name.length > 1 && name.endsWith("*");
  const acl: Acl = {
    ...form,
    principal: principalOf(form.principal || "NAME"),
    effect: form.effect === "deny" ? "ACL_EFFECT_DENY" : "ACL_EFFECT_ALLOW",
    name: isPrefix ? name.slice(0, -1) : name,
    pattern: isPrefix ? "ACL_PATTERN_PREFIXED" : "ACL_PATTERN_LITERAL",
  };
  return (
    <Action
      title="Add an ACL"
      verb="Add"
      request={rpc("SecurityService/CreateAcls", { acls: [acl] })}
      words={["acl", form.effect, acl.principal, aclFlags(acl)]}
      done={({ created }) => (created > 0 ? "Added the ACL." : "This ACL already exists.")}
    >
      <Input label="Principal" required hint="A user's name, Group:NAME, or * for everybody." {...bind("principal")} />
      <div class="fields">
        <Select label="Effect" options={{ allow: "allow", deny: "deny" }} {...bind("effect")} />
        <Select label="Operation" options={{ ...OPERATIONS, ACL_OPERATION_ALL: "all" }} {...bind("operation")} />
        <Select label="Resource" options={RESOURCES} {...bind("resource")} />
      </div>
      <div class="fields">
        {!isCluster && <Input label="Name" required hint="A * at the end makes a prefix." {...bind("name")} />}
        <Input label="Host" placeholder="Any" hint="An IP address, or a network: 10.0.0.0/8." {...bind("host")} />
      </div>
    </Action>
  );
}

function LastAclWarning({ acl }: { acl: Acl }) {
  const canRead = useClusterRights().canSee("DESCRIBE_CONFIGS");
  const settings = useCall("ConfigService/GetClusterConfig", canRead && {}, SELDOM).data?.config?.settings;
  const all = useCall("SecurityService/ListAcls", {}, SELDOM).data?.acls;
  const mightOpen = !canRead || settings?.some(({ name, value }) => name === OPEN_NAMES && value === "true");
  if (!mightOpen || !all || !isLastOnItsName(acl, all)) return null;
  return (
    <Notice tone="warning" title="This is the last ACL on its name">
      <p>
        {canRead ? "Since" : "If"} <code>{OPEN_NAMES}</code> is on, everybody can then use and delete what it has
        covered. To keep the name closed, add another ACL on it first.
      </p>
    </Notice>
  );
}

const RemoveAcl = ({ acl }: { acl: Acl }) => (
  <Action
    title="Remove an ACL"
    verb="Remove"
    request={rpc("SecurityService/DeleteAcls", { filters: [acl] })}
    words={[
      "acl",
      "remove",
      acl.principal,
      aclFlags(acl),
      denies(acl) && "--deny",
      looksLikePrefix(acl) && "--literal",
    ]}
    done={() => "Removed the ACL."}
    isDangerous
  >
    <AclTable acls={[acl]} />
    <LastAclWarning acl={acl} />
    <p>The change reaches running clients within 5 seconds.</p>
  </Action>
);

function Pattern(acl: Acl) {
  if (looksLikePrefix(acl)) return <Badge tone="warning">literal, not a prefix</Badge>;
  return <Badge>{acl.pattern === "ACL_PATTERN_PREFIXED" ? "prefix" : acl.name === "*" ? "all" : "literal"}</Badge>;
}

function Resource(acl: Acl) {
  if (acl.resource === "ACL_RESOURCE_CLUSTER") return RESOURCES[acl.resource];
  return (
    <>
      {RESOURCES[acl.resource]} <code>{nameOf(acl)}</code> <Pattern {...acl} />
    </>
  );
}

const FalsePrefixes = ({ acls }: { acls: Acl[] }) =>
  acls.length > 0 && (
    <Notice tone="warning" title={`${plural(acls.length, "ACL")} with a literal name that ends in *`}>
      <p>
        In a literal name, the * is a plain character. Such an ACL doesn't allow or deny anything for other names that
        start the same way. If you meant a prefix, add the ACL again on this page, and remove the literal one.
      </p>
    </Notice>
  );

const COLUMNS: Column<Acl>[] = [
  { title: "Principal", cell: (acl) => acl.principal },
  { title: "Effect", cell: (acl) => (denies(acl) ? <Badge tone="bad">deny</Badge> : <Badge tone="good">allow</Badge>) },
  { title: "Operation", cell: (acl) => operationWord(acl.operation) },
  { title: "Resource", cell: Resource },
  { title: "Host", style: "minor", cell: ({ host }) => (host === "*" ? <span class="muted">any</span> : host) },
];

const REMOVE: Column<Acl> = {
  title: "Actions",
  style: "actions",
  cell: (acl) => (
    <DialogButton kind="quiet" text="Remove">
      <RemoveAcl acl={acl} />
    </DialogButton>
  ),
};

export const AclTable = ({ acls, canChange = false }: { acls: Acl[]; canChange?: boolean }) => (
  <PagedTable label="ACLs" rows={acls} id={(acl) => JSON.stringify(acl)} columns={[...COLUMNS, canChange && REMOVE]} />
);

export function Acls({ canChange }: { canChange: boolean }) {
  const matches = useFilter();
  const only = useParam("principal");
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter by principal or name" />
        {canChange && (
          <DialogButton kind="primary" icon="plus" text="Add ACL">
            <CreateAcl />
          </DialogButton>
        )}
      </div>
      {only && (
        <Notice tone="info">
          <p>
            These are the ACLs that name <code>{only}</code>. Those of its groups and of <code>User:*</code> also apply.{" "}
            <a href={linkWith({ principal: "", page: "" })}>Show all ACLs</a>
          </p>
        </Notice>
      )}
      <Loaded from={useCall("SecurityService/ListAcls", {}, SELDOM)}>
        {({ acls }) => {
          const shown = acls.filter(({ principal, name }) => (!only || principal === only) && matches(principal, name));
          return shown.length > 0 ? (
            <>
              <FalsePrefixes acls={shown.filter(looksLikePrefix)} />
              <AclTable acls={shown} canChange={canChange} />
            </>
          ) : (
            <Empty icon="security" title="No ACLs to show">
              <p>
                What no ACL allows is denied, except to administrators. With <code>{OPEN_NAMES}</code>, names without an
                ACL are open to everybody.
              </p>
            </Empty>
          );
        }}
      </Loaded>
    </Card>
  );
}
