// The sections of the console. The first segment of the path is the section's name.

import type { ComponentChildren } from "preact";
import type { Rights } from "../api/rights";
import { BrokerPage } from "../pages/brokers/broker";
import { BrokersPage } from "../pages/brokers/brokers";
import { ConnectPage } from "../pages/connect/connect";
import { GroupPage } from "../pages/groups/group";
import { GroupsPage } from "../pages/groups/groups";
import { MirrorsPage } from "../pages/mirrors/mirrors";
import { OverviewPage } from "../pages/overview/overview";
import { QueuePage } from "../pages/queues/queue";
import { QueuesPage } from "../pages/queues/queues";
import { SubjectPage } from "../pages/schemas/subject";
import { SchemasPage } from "../pages/schemas/subjects";
import { SecurityPage } from "../pages/security/security";
import { ClusterSettingsPage } from "../pages/settings/scopes";
import { TopicPage } from "../pages/topics/topic";
import { TopicsPage } from "../pages/topics/topics";
import { TransactionPage, TransactionsPage } from "../pages/transactions/transactions";
import type { IconName } from "../ui/icon";
import { NotFound } from "./not_found";

export interface Section {
  name: IconName;
  title: string;
  /** The right on the cluster that the section needs. */
  needs?: "DESCRIBE" | "DESCRIBE_CONFIGS" | "ALTER";
  /** Gets the rest of the path. */
  page: (entry?: string, view?: string) => ComponentChildren;
}

export const SECTIONS: Section[] = [
  { name: "overview", title: "Overview", page: () => <OverviewPage /> },
  {
    name: "topics",
    title: "Topics",
    page: (name, view) => (name ? <TopicPage key={name} name={name} view={view} /> : <TopicsPage />),
  },
  {
    name: "schemas",
    title: "Schemas",
    page: (name, view) => (name ? <SubjectPage key={name} name={name} view={view} /> : <SchemasPage />),
  },
  {
    name: "groups",
    title: "Groups",
    page: (name, view) => (name ? <GroupPage key={name} name={name} view={view} /> : <GroupsPage />),
  },
  {
    name: "queues",
    title: "Queues",
    page: (name, view) => (name ? <QueuePage key={name} name={name} view={view} /> : <QueuesPage />),
  },
  {
    name: "transactions",
    title: "Transactions",
    page: (id) => (id ? <TransactionPage key={id} id={id} /> : <TransactionsPage />),
  },
  {
    name: "mirrors",
    title: "Mirrors",
    needs: "ALTER",
    page: (source, topic) => <MirrorsPage key={`${source}/${topic}`} source={source} topic={topic} />,
  },
  {
    name: "brokers",
    title: "Brokers",
    needs: "DESCRIBE",
    page: (id, view) => {
      if (!id) return <BrokersPage />;
      return /^\d{1,10}$/.test(id) ? <BrokerPage key={id} id={Number(id)} view={view} /> : <NotFound />;
    },
  },
  { name: "security", title: "Security", needs: "DESCRIBE", page: (view) => <SecurityPage view={view} /> },
  { name: "settings", title: "Settings", needs: "DESCRIBE_CONFIGS", page: () => <ClusterSettingsPage /> },
  { name: "connect", title: "Client setup", page: () => <ConnectPage /> },
];

export const sectionsFor = (rights: Rights) => SECTIONS.filter(({ needs }) => !needs || rights.canSee(needs));
