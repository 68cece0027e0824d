import { rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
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

export const TopicSettings = ({ name, canChange }: { name: string; canChange: boolean }) => (
  <Settings
    name={`topic/${name}`}
    origin="CONFIG_ORIGIN_TOPIC"
    parts={TOPIC_PARTS}
    from={useCall("TopicService/GetTopic", { name }, SELDOM)}
    settings={({ topic }) => topic?.configs.map((each) => ({ ...each, description: MEANINGS[each.name] }))}
    update={(changes) => rpc("TopicService/UpdateTopicConfig", { name, ...changes })}
    question={(changes) => ({ topics: [{ topic: name, ...changes }] })}
    canChange={canChange}
  />
);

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
    from={useCall("ConfigService/GetGroupConfig", { group_id: name }, SELDOM)}
    settings={({ config }) => config?.settings.filter((each) => QUEUE_SETTING.test(each.name) === isQueue)}
    update={(changes) => rpc("ConfigService/UpdateGroupConfig", { group_id: name, ...changes })}
    canChange={canChange}
  />
);

export const BrokerSettings = ({ id }: { id: number }) => (
  <Settings
    name={`broker/${id}`}
    origin="CONFIG_ORIGIN_BROKER_OVERRIDE"
    from={useCall("ConfigService/GetBrokerConfig", { broker_id: id }, SELDOM)}
    settings={({ config }) => config?.settings}
    update={(changes) => rpc("ConfigService/UpdateBrokerConfig", { broker_id: id, ...changes })}
    canChange={useClusterRights().canChange("ALTER_CONFIGS")}
  />
);

export const ClusterSettingsPage = () => (
  <Page title="Cluster settings">
    <Settings
      name="cluster"
      origin="CONFIG_ORIGIN_CLUSTER"
      from={useCall("ConfigService/GetClusterConfig", {}, SELDOM)}
      settings={({ config }) => config?.settings}
      update={(changes) => rpc("ConfigService/UpdateClusterConfig", changes)}
      question={(changes) => ({
        set_cluster_configs: changes.set_configs,
        remove_cluster_configs: changes.remove_configs,
      })}
      canChange={useClusterRights().canChange("ALTER_CONFIGS")}
    />
  </Page>
);
