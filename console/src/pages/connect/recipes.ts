// Settings and first programs for each client. The READMEs in client/ and docs/develop/kafka.md are their sources.
import type { Listener } from "../../api/session";
import { flag, shell } from "../../lib/shell";

export interface Target {
  listener: Listener;
  addresses: string[];
  /** Empty if the client doesn't log in. */
  user: string;
}

type Recipes = Record<string, string>;

const quoted = (text: string) => JSON.stringify(text);
const lines = (...all: (string | false)[]) => all.filter((line) => line !== false).join("\n");

export function grpcRecipes({ listener, addresses, user }: Target): Recipes {
  const hasLogin = user !== "";
  const isSecure = hasLogin || listener.tls === "required";
  const list = addresses.map(quoted).join(", ");
  const login = (text: string) => (hasLogin ? text : "");
  const secure = (text: string) => (isSecure ? text : "");
  const name = quoted(user);
  return {
    "Command line": lines(
      shell([
        ["catamaran", "context", "set", "my-cluster", "--brokers", addresses.join()],
        [isSecure && ["--tls-ca", "ca.pem"], hasLogin && ["--user", user]],
      ]),
      "export CATAMARAN_CONTEXT=my-cluster",
      "catamaran produce hello --key first --value 'Hello, Catamaran'",
    ),
    Python: lines(
      `from catamaran import Producer${secure(", Security")}\n`,
      isSecure && `security = Security(ca_file="ca.pem"${login(`, user=${name}, password=password`)})`,
      `with Producer([${list}]${secure(", security=security")}) as producer:`,
      `    print(producer.send("hello", "Hello, Catamaran", key="first").result())`,
    ),
    Go: lines(
      "producer, err := catamaran.NewProducer(catamaran.ProducerOptions{",
      `\tBrokers: []string{${list}},`,
      isSecure && `\tSecurity: &catamaran.Security{CAFile: "ca.pem"${login(`, User: ${name}, Password: password`)}},`,
      "})\nif err != nil {\n\treturn err\n}\ndefer producer.Close(ctx)",
      `_, err = producer.Send(ctx, catamaran.Record{Topic: "hello", Value: []byte("Hello, Catamaran")})`,
    ),
    Java: lines(
      isSecure &&
        `Security security = new Security().caFile(Path.of("ca.pem"))${login(`.password(${name}, password)`)};`,
      `String brokers = ${quoted(addresses.join())};`,
      `try (Producer producer = new Producer(brokers${secure(", new ProducerOptions().security(security)")})) {`,
      `  producer.send(Record.of("hello", "first", "Hello, Catamaran"));\n}`,
    ),
    Node: lines(
      `import { Producer } from "catamaran";\n`,
      isSecure && `const security = { caFile: "ca.pem"${login(`, user: ${name}, password`)} };`,
      `const producer = new Producer([${list}]${secure(", { security }")});`,
      `await producer.send("hello", { key: "first", value: "Hello, Catamaran" });\nawait producer.close();`,
    ),
    "C++": lines(
      `catamaran::client::ClientOptions options;\noptions.bootstrap = {${list}};`,
      isSecure && `options.tls.ca_file = "ca.pem";`,
      hasLogin && `options.login = {.user = ${name}, .password = password};`,
      "auto producer = catamaran::client::Producer::Create(options, {});",
      "if (!producer.ok()) return producer.status();",
      `return (*producer)->SendFuture({.topic = "hello", .value = "Hello, Catamaran"}).get().status();`,
    ),
  };
}

export function kafkaRecipes({ listener, addresses, user }: Target): Recipes {
  const mechanism = user && ["scram-sha-512", "scram-sha-256", "plain"].find((m) => listener.mechanisms.includes(m));
  const hasTls = listener.tls === "required" || (listener.tls === "optional" && user !== "");
  const protocol = `${mechanism ? "SASL_" : ""}${hasTls ? "SSL" : "PLAINTEXT"}`;
  const common = lines(
    `bootstrap.servers=${addresses.join()}`,
    protocol !== "PLAINTEXT" && `security.protocol=${protocol}`,
    !!mechanism && `sasl.mechanism=${mechanism.toUpperCase()}`,
  );
  const module = mechanism === "plain" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
  const librdkafka = lines(
    common,
    !!mechanism && `sasl.username=${user}\nsasl.password=PASSWORD`,
    hasTls && "ssl.ca.location=ca.pem",
  );
  const kcatFlags = librdkafka.split("\n").map((line) => ["-X", line]);
  return {
    "Java properties": lines(
      common,
      !!mechanism &&
        `sasl.jaas.config=org.apache.kafka.common.security.${module} required username=${quoted(user)} password="PASSWORD";`,
      hasTls && "ssl.truststore.type=PEM\nssl.truststore.location=ca.pem",
    ),
    librdkafka,
    kcat: `echo 'Hello, Catamaran' | ${shell(["kcat", "-b", addresses.join(), kcatFlags.slice(1), "-P", "-t", "hello"])}`,
  };
}

export function registryRecipes(url: string, user: string): Recipes {
  const login = user !== "" && `${user}:PASSWORD`;
  const pythonLogin = login ? `, "basic.auth.user.info": ${quoted(login)}` : "";
  return {
    "Java properties": lines(
      `schema.registry.url=${url}`,
      login && `basic.auth.credentials.source=USER_INFO\nbasic.auth.user.info=${login}`,
    ),
    Python: lines(
      "from confluent_kafka.schema_registry import SchemaRegistryClient\n",
      `registry = SchemaRegistryClient({"url": ${quoted(url)}${pythonLogin}})`,
    ),
    curl: shell(["curl", flag("-u", user), `${url}/subjects`]),
  };
}
