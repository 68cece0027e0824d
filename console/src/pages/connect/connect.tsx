import type { Broker } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import { produce, recordsPath } from "../../api/records";
import { type Listener, userOf, useSession } from "../../api/session";
import { Snippet } from "../../ui/code";
import { curl } from "../../ui/command";
import { Badge, Card, Page } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { grpcRecipes, kafkaRecipes, registryRecipes } from "./recipes";

const BOOTSTRAP_ADDRESSES_MAX = 3;

/** The metadata has the other brokers' addresses only for the default listeners. */
function addressesOf({ name, protocol, address }: Listener, brokers: Broker[]): string[] {
  const others = brokers.flatMap((broker) =>
    protocol === "grpc" ? broker.address : (broker.listeners.find((each) => each.name === "kafka")?.address ?? []),
  );
  return [...new Set([address, ...(name ? [] : others)])].slice(0, BOOTSTRAP_ADDRESSES_MAX);
}

function ListenerCard({ listener, brokers }: { listener: Listener; brokers: Broker[] }) {
  const { name, protocol, tls, login } = listener;
  const own = userOf(useSession());
  const user = login === "off" ? "" : own || (login === "required" ? "USER" : "");
  const addresses = addressesOf(listener, brokers);
  const recipes = (protocol === "grpc" ? grpcRecipes : kafkaRecipes)({ listener, addresses, user });
  return (
    <Card
      title={protocol === "grpc" ? "Catamaran clients" : "Kafka clients"}
      note={name && `listener ${name}`}
      actions={
        <>
          <Badge tone={tls === "required" ? "good" : "neutral"}>TLS {tls}</Badge>
          <Badge tone={login === "required" ? "good" : "neutral"}>login {login}</Badge>
        </>
      }
    >
      <div class="stack">
        <code class="addresses">{addresses.join()}</code>
        <Snippet variants={recipes} />
        {user && <small>This listener accepts these logins: {listener.mechanisms.join(", ")}.</small>}
      </div>
    </Card>
  );
}

function RegistryCard({ url }: { url: string }) {
  const user = userOf(useSession());
  return (
    <Card title="Schema registry" note="for Confluent's serializers">
      <div class="stack">
        <code class="addresses">{url}</code>
        <Snippet variants={registryRecipes(url, user)} />
      </div>
    </Card>
  );
}

export function ConnectPage() {
  const session = useSession();
  const brokers = useCall("ClusterService/GetMetadata", {}, SELDOM).data?.brokers ?? [];
  return (
    <Page title="Client setup">
      <p class="muted">
        One address is enough: a client learns the others from the cluster. The examples use the topic{" "}
        <code>hello</code>, so create it first.
      </p>
      {session.listeners.map((listener) => (
        <ListenerCard key={`${listener.protocol}/${listener.name}`} listener={listener} brokers={brokers} />
      ))}
      {!session.listeners.some(({ protocol }) => protocol === "kafka") && (
        <Notice tone="info">
          This broker has no listener for Kafka clients. To add one, set <code>listen.kafka</code> on every broker.
        </Notice>
      )}
      {session.schema_registry_url && <RegistryCard url={session.schema_registry_url} />}
      <Card title="HTTP" actions={<a href="api/openapi.json">OpenAPI description</a>}>
        <div class="stack">
          <Snippet
            variants={{
              Produce: curl(session, produce("hello", { key: "first", value: "Hello, Catamaran" })),
              Read: curl(session, { path: recordsPath("hello") }),
              Follow: `${curl(session, { path: recordsPath("hello", { from: "end", follow: "true" }) })} --no-buffer`,
            }}
          />
        </div>
      </Card>
    </Page>
  );
}
