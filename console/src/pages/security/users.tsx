import type { User } from "catamaran/v1";
import { rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Filter, Input, useFilter, useForm } from "../../ui/form";
import { Card } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { PagedTable } from "../../ui/table";

/** Creates a user, or changes the given one. */
function EditUser({ user }: { user?: User }) {
  const before = user?.groups ?? [];
  const [{ name, password, groups }, bind] = useForm({
    name: user?.name ?? "",
    password: "",
    groups: before.join(", "),
  });
  const after = groups.split(",").flatMap((group) => group.trim() || []);
  const add_groups = after.filter((group) => !before.includes(group));
  const remove_groups = before.filter((group) => !after.includes(group));
  const flags = (flag: string, names: string[]) => names.map((group) => [flag, group]);
  return (
    <Action
      title={user ? `Change ${name}` : "Create a user"}
      verb={user ? "Save" : "Create"}
      request={rpc("SecurityService/UpdateUser", {
        name,
        password: password || undefined,
        add_groups,
        remove_groups,
        expectation: user ? "USER_EXPECTATION_EXISTING" : "USER_EXPECTATION_NEW",
      })}
      words={
        user
          ? [
              "user",
              "alter",
              name,
              !!password && "--ask-password",
              flags("--add-group", add_groups),
              flags("--remove-group", remove_groups),
            ]
          : ["user", "create", name || "NAME", !password && "--no-password", flags("--group", add_groups)]
      }
      done={() => `${user ? "Changed" : "Created"} user ${name}.`}
    >
      {!user && <Input label="Name" required {...bind("name")} />}
      <Input
        label={user ? "New password" : "Password"}
        type="password"
        autocomplete="new-password"
        hint={
          user
            ? "A new password ends the user's connections and tokens. Empty: unchanged."
            : "At least 8 bytes. Empty: the user logs in with a certificate or a token."
        }
        {...bind("password")}
      />
      <Input label="Groups" hint="Separated by commas. ACLs can name them as Group:NAME." {...bind("groups")} />
    </Action>
  );
}

const DeleteUser = ({ name }: { name: string }) => (
  <Action
    title={`Delete ${name}`}
    verb="Delete user"
    request={rpc("SecurityService/DeleteUser", { name })}
    words={["user", "delete", name]}
    confirm={name}
    done={() => `Deleted user ${name}.`}
  >
    <p>This deletes the user's rights, and ends its connections and tokens. Its denials and quotas stay.</p>
  </Action>
);

const RowActions = (user: User) => (
  <>
    <DialogButton kind="quiet" text="Change" label={`Change ${user.name}`}>
      <EditUser user={user} />
    </DialogButton>
    <DialogButton kind="quiet" text="Delete" label={`Delete ${user.name}`}>
      <DeleteUser name={user.name} />
    </DialogButton>
  </>
);

export function Users({ canChange }: { canChange: boolean }) {
  const matches = useFilter();
  const empty = (
    <Empty icon="groups" title="No users to show">
      <p>The first administrator isn't listed: that user is in the brokers' configuration.</p>
    </Empty>
  );
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter users" />
        {canChange && (
          <DialogButton kind="primary" icon="plus" text="Create user">
            <EditUser />
          </DialogButton>
        )}
      </div>
      <Loaded from={useCall("SecurityService/ListUsers", {}, SELDOM)}>
        {({ users }) => (
          <PagedTable
            label="Users"
            rows={users.filter(({ name, groups }) => matches(name, ...groups))}
            id={({ name }) => name}
            empty={empty}
            columns={[
              {
                title: "User",
                cell: ({ name }) => <a href={link(["security", "acls"], { principal: `User:${name}` })}>{name}</a>,
              },
              { title: "Groups", cell: ({ groups }) => groups.join(", ") },
              {
                title: "Login",
                style: "minor",
                cell: (user) => (user.mechanisms[0] ? "Password" : "Certificate or token"),
              },
              canChange && { title: "Actions", style: "actions", cell: RowActions },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
