// Settings and first programs for each client. Their sources are the READMEs in client/, and kafka.md and grpc.md in
// docs/develop.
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
      "if err != nil {\n\treturn err\n}\nreturn producer.Flush(ctx)",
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
    ...plainGrpcRecipes(addresses[0] ?? listener.address, isSecure, user),
  };
}

/** Without a library, a client has one address, and makes the login's header itself. */
function plainGrpcRecipes(address: string, isSecure: boolean, user: string): Recipes {
  const hasLogin = user !== "";
  const request = { topic: "hello", records: [{ value: btoa("Hello, Catamaran") }] };
  const channel = isSecure ? `secure_channel(${quoted(address)}, credentials)` : `insecure_channel(${quoted(address)})`;
  return {
    grpcurl: lines(
      hasLogin && `export LOGIN=$(${shell(["printf", "%s:%s", user])} "$PASSWORD" | base64 | tr -d '\\n')`,
      "# Values are Base64. A rejected record has an error in the answer, and the exit code is still 0.",
      shell([
        ["grpcurl", isSecure ? ["-cacert", "ca.pem"] : "-plaintext"],
        hasLogin && ["-expand-headers", "-H", `authorization: Basic \${LOGIN}`],
        ["-d", JSON.stringify(request), address, "catamaran.v1.ProducerService/Produce"],
      ]),
    ),
    "gRPC stubs": lines(
      "# Python, with stubs that are generated from proto/catamaran/v1. Other languages make the same call.",
      hasLogin && "import base64",
      "import grpc\nfrom catamaran.v1 import producer_service_pb2, producer_service_pb2_grpc\n",
      isSecure && `credentials = grpc.ssl_channel_credentials(open("ca.pem", "rb").read())`,
      hasLogin && `login = "Basic " + base64.b64encode((${quoted(`${user}:`)} + password).encode()).decode()`,
      `stub = producer_service_pb2_grpc.ProducerServiceStub(grpc.${channel})`,
      `request = producer_service_pb2.ProduceRequest(topic="hello", records=[{"value": b"Hello, Catamaran"}])`,
      `for result in stub.Produce(request${hasLogin ? `, metadata=[("authorization", login)]` : ""}).results:`,
      `    print(result.error if result.HasField("error") else result.receipt)`,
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
