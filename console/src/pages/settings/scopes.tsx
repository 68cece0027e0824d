import type { ConfigDescription, Topic } from "catamaran/v1";
import { call, rpc } from "../../api/client";
import { SELDOM, usePoll } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { Page } from "../../ui/layout";
import { Settings } from "./settings";

/** By name. The API has none for a topic, so the build takes them from the manual (scripts/assets.py). */
declare const TOPIC_SETTING_MEANINGS: Record<string, string>;
const MEANINGS = TOPIC_SETTING_MEANINGS;

const TOPIC_PARTS = {
  Retention: /^(protected$|cleanup\.policy|retention\.|segment\.(bytes|ms))/,
  Durability: /^(durability|min\.insync\.|unclean\.|flush\.)/,
  Records: /^(max\.message\.bytes|compression\.type|message\.timestamp\.(type|after|before))/,
  Schemas: /^schema\./,
  Compaction: /^(delete\.retention\.|min\.cleanable\.|(min|max)\.compaction\.)/,
};

export const TopicSettings = ({ topic: { name, topic_id }, canChange }: { topic: Topic; canChange: boolean }) => (
  <Settings
    name={`topic/${name}`}
    origin="CONFIG_ORIGIN_TOPIC"
    parts={TOPIC_PARTS}
    load={async (signal) => {
      const { configs = [], version } = (await call("TopicService/GetTopic", { name, topic_id }, signal)).topic ?? {};
      return { settings: configs.map((each) => ({ ...each, description: MEANINGS[each.name] })), version };
    }}
    update={(changes) => rpc("TopicService/UpdateTopicConfig", { name, ...changes })}
    question={(changes) => ({ topics: [{ topic: name, ...changes }] })}
    canChange={canChange}
  />
);

const configIn = ({ config }: { config?: ConfigDescription }) => ({
  settings: config?.settings ?? [],
  version: config?.version,
});

const QUEUE_SETTING = /^(share|errors\.deadletterqueue)\./;

/** A name belongs to a consumer group or to a queue, and the settings of the other kind have no effect on it. */
export const GroupSettings = ({
  name,
  canChange,
  isQueue = false,
}: {
  name: string;
  canChange: boolean;
  isQueue?: boolean;
}) => (
  <Settings
    name={`group/${name}`}
    origin="CONFIG_ORIGIN_GROUP"
    load={async (signal) => {
      const { settings, version } = configIn(await call("ConfigService/GetGroupConfig", { group_id: name }, signal));
      return { settings: settings.filter((each) => QUEUE_SETTING.test(each.name) === isQueue), version };
    }}
    update={(changes) => rpc("ConfigService/UpdateGroupConfig", { group_id: name, ...changes })}
    canChange={canChange}
  />
);

export const BrokerSettings = ({ id }: { id: number }) => (
  <Settings
    name={`broker/${id}`}
    origin="CONFIG_ORIGIN_BROKER_OVERRIDE"
    load={(signal) => call("ConfigService/GetBrokerConfig", { broker_id: id }, signal).then(configIn)}
    update={(changes) => rpc("ConfigService/UpdateBrokerConfig", { broker_id: id, ...changes })}
    canChange={useClusterRights().canChange("ALTER_CONFIGS")}
  />
);

/** Each broker takes a call. */
const OVERRIDING_BROKERS_MAX = 100;

/** For each setting, the brokers that have their own value instead of the cluster's. */
async function findOverrides(signal: AbortSignal): Promise<Map<string, string[]>> {
  const overrides = new Map<string, string[]>();
  const { brokers } = await call("BrokerService/ListBrokers", { page_size: OVERRIDING_BROKERS_MAX }, signal);
  for (const { broker } of brokers) {
    const { settings } = configIn(
      await call("ConfigService/GetBrokerConfig", { broker_id: broker?.broker_id }, signal),
    );
    for (const { name, value } of settings.filter(({ origin }) => origin === "CONFIG_ORIGIN_BROKER_OVERRIDE")) {
      overrides.set(name, [...(overrides.get(name) ?? []), `Broker ${broker?.broker_id} overrides it with ${value}.`]);
    }
  }
  return overrides;
}

export function ClusterSettingsPage() {
  const rights = useClusterRights();
  const overrides = usePoll(rights.canSee("DESCRIBE") && findOverrides, "overrides", SELDOM).data;
  return (
    <Page title="Cluster settings">
      <Settings
        name="cluster"
        origin="CONFIG_ORIGIN_CLUSTER"
        load={(signal) => call("ConfigService/GetClusterConfig", {}, signal).then(configIn)}
        noteOn={(name) => overrides?.get(name)?.join(" ")}
        update={(changes) => rpc("ConfigService/UpdateClusterConfig", changes)}
        question={(changes) => ({
          set_cluster_configs: changes.set_configs,
          remove_cluster_configs: changes.remove_configs,
        })}
        canChange={rights.canChange("ALTER_CONFIGS")}
      />
    </Page>
  );
}
