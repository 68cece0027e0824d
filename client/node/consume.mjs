// Prints the records of topics as a member of a consumer group, until SIGTERM or Ctrl-C.
//
//   npm ci
//   node consume.mjs 127.0.0.1:7400 GROUP TOPIC...
import { consume } from './index.js';

const [address, group, ...topics] = process.argv.slice(2);
if (topics.length === 0) {
  console.error('usage: consume.mjs ADDRESS GROUP TOPIC...');
  process.exit(1);
}
const stop = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stop.abort());

/** @param {import('./index.js').Gap} gap */
function onGap({ topic, partition, records, resumes_at: offset }) {
  console.error(`${topic}-${partition}: ${records} records can't be read any more; resumes at offset ${offset}`);
}

for await (const { value } of consume(address, group, topics, { signal: stop.signal, onGap })) {
  // Once it's printed, the group needn't read it again.
  await new Promise((resolve) => { process.stdout.write(`${value}\n`, resolve); });
}
