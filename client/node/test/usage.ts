// A program as a user writes it. It's only compiled: here, and by install_test.sh against the installed package.
import { Admin, CatamaranError, consume, Consumer, openWriter, processRecords, produce, Producer } from 'catamaran';
import { processQueue, QueueConsumer, RejectError } from 'catamaran';
import type { ConsumeOptions, Place, StoredRecord } from 'catamaran';

export async function use(signal: AbortSignal, handle: (record: StoredRecord) => Promise<void>): Promise<Place[]> {
  const admin = new Admin(['a:7400', 'b:7400'], { security: { token: async () => 'token' } });
  const { partitions } = await admin.createTopic('cars', { partitions: 3, configs: { 'retention.ms': 60_000 } });

  const producer = new Producer('a:7400', { compression: 'zstd' });
  try {
    await producer.send('cars', { value: Uint8Array.of(1), partition: partitions[0].partition, timestamp: new Date() });
    // @ts-expect-error: a value is text or bytes
    await producer.send('cars', { value: 5 });
  } catch (error) {
    if (!(error instanceof CatamaranError) || error.outcome === 'unknown') throw error;
  }

  const consumer = new Consumer('a:7400', 'billing', 'cars', {
    signal,
    onStopped: ({ topic, partition, offset }): void => consumer.seek(topic, partition, offset + 1),
  });
  for await (const record of consumer) {
    // @ts-expect-error: a value can be null
    record.value.toString();
    await handle(record);
    await consumer.commit({ timeoutMs: 5_000 });
  }

  const writer = await openWriter('a:7400', 'importer');
  await writer.transact([{ topic: 'cars', value: 'sold' }], { state: `${writer.sequence}` });
  // @ts-expect-error: each record needs its topic
  await writer.transact([{ value: 'sold' }]);
  await processRecords('a:7400', 'copy', 'cars', (records) => records.map(({ value }) => ({ topic: 'copies', value })));
  await processRecords('a:7400', 'look', 'cars', async (records) => { await handle(records[0]); }, { signal });

  await admin.createQueue('wash', 'cars', { configs: { 'share.delivery.count.limit': 3 } });
  for await (const delivery of new QueueConsumer('a:7400', 'wash', { signal })) await delivery.release({ delayMs: 1_000 });
  await processQueue('a:7400', 'wash', async (delivery) => {
    if (delivery.deliveryCount > 2) throw new RejectError('too dirty');
    await handle(delivery);
  }, { concurrency: 8, signal });

  const options: ConsumeOptions = { signal, onGap: (gap) => console.log(gap.resumes_at) };
  for await (const record of consume('a:7400', 'billing', ['cars'], options)) await handle(record);
  return produce('a:7400', 'cars', [{ key: 'car-1', headers: [['source', null]] }]);
}
