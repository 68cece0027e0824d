import type { AclOperation, AclResource } from "catamaran/v1";
import { rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { setParams, useRoute } from "../../lib/route";
import { Command } from "../../ui/command";
import { Input, Select } from "../../ui/form";
import { Card } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { Verdict } from "../../ui/verdict";
import { aclFlags, OPERATIONS, principalOf, RESOURCES } from "./acl_words";
import { AclTable } from "./acls";

/** Explains why a user can do something, or why not. */
export function AccessCheck() {
  const { params } = useRoute();
  const bind = <T extends string>(name: string, initial: T) => ({
    value: (params.get(name) ?? initial) as T,
    onChange: (value: T) => setParams({ [name]: value }),
  });
  const user = bind<string>("user", "");
  const operation = bind<AclOperation>("operation", "ACL_OPERATION_READ");
  const resource = bind<AclResource>("resource", "ACL_RESOURCE_TOPIC");
  const name = bind<string>("name", "");
  const isCluster = resource.value === "ACL_RESOURCE_CLUSTER";
  const question = {
    principal: user.value && principalOf(user.value),
    operation: operation.value,
    resource: resource.value,
    name: isCluster ? "" : name.value,
  };
  const isComplete = (isCluster || question.name !== "") && !/^(User|Group):$/.test(question.principal);
  const answer = useCall("SecurityService/CheckAccess", isComplete && question, SELDOM);

  return (
    <Card>
      <div class="stack">
        <div class="fields">
          <Input label="User" placeholder="You" hint="A user's name, or Group:NAME." {...user} />
          <Select label="Operation" options={OPERATIONS} {...operation} />
          <Select label="Resource" options={RESOURCES} {...resource} />
          {!isCluster && <Input label="Name" {...name} />}
        </div>
        {isComplete ? (
          <Verdict from={answer}>
            {({ allowed, explanation, acls }) => (
              <>
                <Notice tone={allowed ? "good" : "bad"} title={allowed ? "Allowed" : "Denied"}>
                  <p>{explanation}</p>
                </Notice>
                {acls.length > 0 && <AclTable acls={acls} />}
                <Command
                  words={["acl", "check", question.principal || undefined, aclFlags(question)]}
                  request={rpc("SecurityService/CheckAccess", question)}
                />
              </>
            )}
          </Verdict>
        ) : (
          <p class="muted">Enter a name to see whether the user has this right, and which ACLs decide that.</p>
        )}
      </div>
    </Card>
  );
}
